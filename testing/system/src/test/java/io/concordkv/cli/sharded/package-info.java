@NullMarked
package io.concordkv.cli.sharded;

import org.jspecify.annotations.NullMarked;
