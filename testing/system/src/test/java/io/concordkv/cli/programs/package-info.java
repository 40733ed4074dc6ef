/// Programs that tests run: servers, and those of other projects.
@NullMarked
package io.concordkv.cli.programs;

import org.jspecify.annotations.NullMarked;
