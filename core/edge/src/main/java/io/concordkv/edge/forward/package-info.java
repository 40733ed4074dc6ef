/// The choice of the member that gets a forwarded call.
///
/// `ReplicaChoice` and `MemberLiveness` have the rules, and use neither a clock nor the network.
/// `ReplicaCalls` applies them to gRPC calls.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.forward;

import org.jspecify.annotations.NullMarked;
