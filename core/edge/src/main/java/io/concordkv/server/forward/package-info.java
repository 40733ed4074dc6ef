/// The choice of the member that gets a forwarded call. All classes are internal.
///
/// `ReplicaChoice` and `MemberLiveness` have the rules, and use neither a clock nor the network.
/// `ReplicaCalls` applies them to gRPC calls.
@NullMarked
package io.concordkv.server.forward;

import org.jspecify.annotations.NullMarked;
