/// The analysis of text into the terms of an index.
@NullMarked
package io.concordkv.index.words;

import org.jspecify.annotations.NullMarked;
