/// The JSON form of the API: gRPC calls as HTTP requests, with the paths, field names and errors of
/// etcd. Each request runs on a virtual thread as a local call of the gRPC method.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.gateway;

import org.jspecify.annotations.NullMarked;
