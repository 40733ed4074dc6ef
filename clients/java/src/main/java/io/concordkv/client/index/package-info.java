/// Text search, geo queries and analytics on declared indexes.
@NullMarked
package io.concordkv.client.index;

import org.jspecify.annotations.NullMarked;
