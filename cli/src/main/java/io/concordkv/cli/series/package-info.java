/// The command `series`.
@NullMarked
package io.concordkv.cli.series;

import org.jspecify.annotations.NullMarked;
