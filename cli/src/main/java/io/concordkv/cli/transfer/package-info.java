/// The commands `import` and `export`.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.transfer;

import org.jspecify.annotations.NullMarked;
