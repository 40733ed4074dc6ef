/// Tests that the reference of metrics agrees with a running server.
@NullMarked
package io.concordkv.cli.reference;

import org.jspecify.annotations.NullMarked;
