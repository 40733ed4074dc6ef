/// The course of a gRPC call: its message is read, the rules admit it, and its answer is written.
/// `UnaryMethod` runs the methods with one answer, and `OpenStreams` tracks the long-lived streams.
///
/// A call passes these checks, in this order:
///
/// 1. `ConnectionGate`: the budgets of files and memory, once for its connection.
/// 2. `CallStarts`: the headers.
/// 3. `CertificateRoutes`, then `KeyspaceRoutes`: the keyspace that it selects and may use.
/// 4. The interceptors of `ConcordServer`: `PassedClients` trusts a forwarding member,
///    `AuthenticationGate` enforces `require-auth`, `PrimaryGate` turns clients away from a
///    standby, and `LocalSite` names the datacenter.
/// 5. The wrappers of a service: `ShardOutages` names a failed shard, `AuditedCalls` records the
///    call, and `TenantAccess` or `ShardAccess` applies the access rules of the keyspace.
/// 6. `RequestParser`: the size and the syntax of the message.
/// 7. `UnaryMethod`: memory, `MemberTypeRule`, `LeaderRule` and `PermissionRule`; then `RateRule`
///    for methods with the trait `CHARGED`.
/// 8. The service: the arguments, and for writes `WriteValidation`.
/// 9. In the node, `RequestAdmission`: the turn and the rates. `CallerGuard`: the permissions for
///    keys. `RequestAdmission` again: quotas and sizes. `ReadAdmission` or `PendingWrites`: the
///    roles of the shard and member.
/// 10. For writes, each replica repeats the checks of permissions, roles, alarms and locks when it
///     applies the entry.
///
/// Calls arrive on the I/O threads and must not block them. Replies arrive on the loop of the node,
/// or on a worker that has built a large response. Each call has one writer at a time.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.call;

import org.jspecify.annotations.NullMarked;
