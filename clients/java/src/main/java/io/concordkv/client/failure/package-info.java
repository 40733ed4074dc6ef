/// The texts of failures that users see.
@NullMarked
package io.concordkv.client.failure;

import org.jspecify.annotations.NullMarked;
