/// Locks and leader elections. Their keys are those of etcd's client libraries, so programs that
/// use either exclude each other.
@NullMarked
package io.concordkv.client.coordination;

import org.jspecify.annotations.NullMarked;
