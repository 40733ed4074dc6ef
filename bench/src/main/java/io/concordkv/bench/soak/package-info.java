/// The soak test: a long run of real members that fails if their use of resources grows.
@NullMarked
package io.concordkv.bench.soak;

import org.jspecify.annotations.NullMarked;
