/// The sub-commands of the `etcd` program that start no server: `etcd gateway` and `etcd
/// grpc-proxy`.
///
/// This package is internal.
@NullMarked
package io.concordkv.cli.gateway;

import org.jspecify.annotations.NullMarked;
