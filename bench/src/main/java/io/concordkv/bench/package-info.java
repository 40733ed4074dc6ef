/// Measures a cluster from the outside, as its clients see it. One process simulates all clients
/// over a few connections. It must use little CPU time, because it shares the processors with the
/// measured servers.
///
/// [ClusterBench] plans a run: the clusters, their order and the repetitions. A [ClientWorkload]
/// defines the requests; [UnaryLoad], [LeaseLoad] and [WatchLoad] are the three kinds of load. Each
/// client waits for its answer before it sends the next request.
@NullMarked
package io.concordkv.bench;

import org.jspecify.annotations.NullMarked;
