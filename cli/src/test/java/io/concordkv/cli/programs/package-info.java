/// Programs of other projects that tests run.
@NullMarked
package io.concordkv.cli.programs;

import org.jspecify.annotations.NullMarked;
