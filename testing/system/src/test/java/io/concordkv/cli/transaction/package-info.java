/// Tests of transactions over several keyspaces.
@NullMarked
package io.concordkv.cli.transaction;

import org.jspecify.annotations.NullMarked;
