/// Commands about the program itself: version, options and completion scripts.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.tool;

import org.jspecify.annotations.NullMarked;
