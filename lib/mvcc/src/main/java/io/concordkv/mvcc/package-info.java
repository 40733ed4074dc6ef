/// The requests, results and events of a keyspace with the semantics of etcd.
/// [io.concordkv.mvcc.store] executes the requests.
///
/// This package is internal.
@NullMarked
package io.concordkv.mvcc;

import org.jspecify.annotations.NullMarked;
