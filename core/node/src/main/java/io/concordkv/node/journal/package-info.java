/// The stored forms of journals, bases and copies. The format is docs/formats/journal.md.
///
/// This package is internal.
@NullMarked
package io.concordkv.node.journal;

import org.jspecify.annotations.NullMarked;
