/// A sorted array: the simplest structure, and the fastest for ascending keys.
///
/// This package is internal.
@NullMarked
package io.concordkv.storage.engine.array;

import org.jspecify.annotations.NullMarked;
