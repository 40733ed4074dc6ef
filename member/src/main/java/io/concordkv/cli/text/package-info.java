/// Decodes external text: arguments and lines, with all their bytes.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.text;

import org.jspecify.annotations.NullMarked;
