/// The course of a gRPC call: its message is read, the rules admit it, and its response is written.
/// `UnaryMethod` runs the methods with one response, and `OpenStreams` tracks the long-lived
/// streams.
///
/// A call passes these checks, in this order. `CheckOrderIT` compares the list with the code.
///
/// 1. `ConnectionGate`: the budgets of files and memory, once for its connection.
/// 2. `CallStarts`: the headers. It also looks up the method in the selected keyspace.
/// 3. The interceptors of `ConcordServer`: `PrefixedMethods` offers its names, `PassedClients`
///    trusts a forwarding member, `AuthenticationGate` enforces `require-auth`, `PrimaryGate` turns
///    clients away from a standby, and `LocalSite` names the datacenter.
/// 4. `CertificateRoutes`, then `KeyspaceRoutes`: the call may use that keyspace, and it exists.
/// 5. The wrappers of a service: `ShardOutages` names a failed shard, `AuditedCalls` records the
///    call, and `TenantAccess` or `ShardAccess` applies the access rules of the keyspace.
/// 6. `RequestParser`: the size and the syntax of the message. A connection also refuses an
///    oversized message on arrival, even while an earlier check still waits.
/// 7. `UnaryMethod`: memory, `MemberTypeRule`, `LeaderRule` and `PermissionRule`; then `RateRule`
///    for methods with the trait `CHARGED`.
/// 8. The service: the arguments, and for writes `WriteValidation`.
/// 9. In the node, `RequestAdmission`: a slot and the rate limits. `CallerGuard`: the credentials,
///    and the permissions for keys of a read or in a sharded keyspace. `RequestAdmission` again:
///    quotas and sizes. `ReadAdmission` or `PendingWrites`: the roles of the shard and member.
/// 10. For writes, each replica checks roles, alarms and locks when it applies the entry, and in an
///     unsharded keyspace the permissions for keys.
///
/// Calls arrive on the I/O threads and must not block them. Replies arrive on the loop of the node,
/// or on a worker that has built a large response. Each call has one writer at a time.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.call;

import org.jspecify.annotations.NullMarked;
