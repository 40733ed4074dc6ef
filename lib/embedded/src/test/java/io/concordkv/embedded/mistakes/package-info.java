/// Tests that no mistake of a caller harms a store or another thread. They use only the public API.
@NullMarked
package io.concordkv.embedded.mistakes;

import org.jspecify.annotations.NullMarked;
