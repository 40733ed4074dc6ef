@NullMarked
package io.concordkv.client.internal.watch;

import org.jspecify.annotations.NullMarked;
