/// The positions of watches, from which they continue on another connection.
@NullMarked
package io.concordkv.client.watch;

import org.jspecify.annotations.NullMarked;
