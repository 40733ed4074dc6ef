/// Promises of released versions: names that programs use, and data that they wrote.
@NullMarked
package io.concordkv.released;

import org.jspecify.annotations.NullMarked;
