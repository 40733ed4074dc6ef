/// `concord du`: the keys, bytes and history of each folder.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.usage;

import org.jspecify.annotations.NullMarked;
