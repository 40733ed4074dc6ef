/// Notices that a restore or a failover has replaced the history of a keyspace.
@NullMarked
package io.concordkv.client.history;

import org.jspecify.annotations.NullMarked;
