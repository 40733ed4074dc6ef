@NullMarked
package io.concordkv.client.watch;

import org.jspecify.annotations.NullMarked;
