@NullMarked
package io.concordkv.replica.peer;

import org.jspecify.annotations.NullMarked;
