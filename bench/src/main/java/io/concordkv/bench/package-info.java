/// Measures a cluster from the outside, as its clients see it. One process simulates all clients
/// over a few connections. It must use little CPU time, because it shares the processors with the
/// measured servers.
///
/// [ClusterBench] plans a run: the clusters, their order and the repetitions. A [ClientWorkload]
/// defines the requests.
///
/// [LoadDriver] runs closed and paced loads of asynchronous calls, and [ClientWatches] opens the
/// watches. [ClosedLoop] runs loads of blocking calls, such as those of the Java client.
@NullMarked
package io.concordkv.bench;

import org.jspecify.annotations.NullMarked;
