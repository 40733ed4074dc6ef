@NullMarked
package io.concordkv.client.transaction;

import org.jspecify.annotations.NullMarked;
