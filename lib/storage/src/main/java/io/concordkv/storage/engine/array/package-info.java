/// A sorted array: the simplest structure, and the fastest for ascending keys.
@NullMarked
package io.concordkv.storage.engine.array;

import org.jspecify.annotations.NullMarked;
