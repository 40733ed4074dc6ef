@NullMarked
package io.concordkv.client.kv;

import org.jspecify.annotations.NullMarked;
