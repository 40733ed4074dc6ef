/// Tests that the help and the reference pages agree with the program.
@NullMarked
package io.concordkv.cli.reference;

import org.jspecify.annotations.NullMarked;
