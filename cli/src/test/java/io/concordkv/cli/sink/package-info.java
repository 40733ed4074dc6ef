@NullMarked
package io.concordkv.cli.sink;

import org.jspecify.annotations.NullMarked;
