/// Measures how long one operation of a client delays the requests of another client.
@NullMarked
package io.concordkv.bench.stalls;

import org.jspecify.annotations.NullMarked;
