/// Ranges, scans, batches and the options of adds.
@NullMarked
package io.concordkv.client.kv;

import org.jspecify.annotations.NullMarked;
