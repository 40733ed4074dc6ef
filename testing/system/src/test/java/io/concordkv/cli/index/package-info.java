@NullMarked
package io.concordkv.cli.index;

import org.jspecify.annotations.NullMarked;
