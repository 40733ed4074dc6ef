/// Tests that follow pages of the manual as a reader does.
@NullMarked
package io.concordkv.cli.manual;

import org.jspecify.annotations.NullMarked;
