/// The analysis of text into the terms of an index.
///
/// This package is internal.
@NullMarked
package io.concordkv.index.words;

import org.jspecify.annotations.NullMarked;
