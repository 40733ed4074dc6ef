/// Tests of the input and output of commands.
@NullMarked
package io.concordkv.cli.command;

import org.jspecify.annotations.NullMarked;
