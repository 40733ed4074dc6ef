/// The command `series`.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.series;

import org.jspecify.annotations.NullMarked;
