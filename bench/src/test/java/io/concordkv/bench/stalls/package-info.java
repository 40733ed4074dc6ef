@NullMarked
package io.concordkv.bench.stalls;

import org.jspecify.annotations.NullMarked;
