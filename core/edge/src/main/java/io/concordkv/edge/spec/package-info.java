/// The description of each gRPC method, which all rules for calls read.
///
/// The description of a method of `concordkv.v1` stands beside its handler. Those of etcd's methods
/// are in [io.concordkv.edge.spec.EtcdMethods], because they have a handler for each kind of
/// keyspace.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.spec;

import org.jspecify.annotations.NullMarked;
