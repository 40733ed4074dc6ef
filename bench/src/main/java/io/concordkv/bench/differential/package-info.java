/// Sends the same generated requests to a real etcd and to ConcordKV, and compares the responses.
@NullMarked
package io.concordkv.bench.differential;

import org.jspecify.annotations.NullMarked;
