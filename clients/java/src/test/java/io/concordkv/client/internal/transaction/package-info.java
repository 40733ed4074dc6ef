@NullMarked
package io.concordkv.client.internal.transaction;

import org.jspecify.annotations.NullMarked;
