package io.concordkv.edge.sharded;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.ScopedServices;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.RoleMessages;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.proto.etcdserverpb.AuthRoleGetRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleGetResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import io.grpc.ServerServiceDefinition;
import java.util.List;

/// Grants, revokes and lists the permissions of roles in a sharded keyspace. These are the calls of
/// etcd; the selected keyspace tells where the keys are. The default keyspace stores the roles.
public final class ShardedRoles {
  private final HostedShard defaultShard;
  private final KeyspaceChanges changes;
  private final String keyspace;

  public ShardedRoles(HostedShard defaultShard, KeyspaceChanges changes, String keyspace) {
    this.defaultShard = defaultShard;
    this.changes = changes;
    this.keyspace = keyspace;
  }

  /// Returns the service `auth` with these calls.
  public ServerServiceDefinition addTo(ServerServiceDefinition auth, ServiceBuilder service) {
    var own =
        service
            .unary(EtcdMethods.ROLE_GET, this::list)
            .unary(EtcdMethods.ROLE_GRANT_PERMISSION, this::grant)
            .unary(EtcdMethods.ROLE_REVOKE_PERMISSION, this::revoke)
            .build();
    return ScopedServices.complete(List.of(auth, own), List.of(auth)).getFirst();
  }

  private void list(AuthRoleGetRequest request, UnaryCall<AuthRoleGetResponse> call) {
    defaultShard
        .accounts()
        .role(request.getRole(), call.reply(answer -> RoleMessages.role(answer, keyspace)));
  }

  private void grant(
      AuthRoleGrantPermissionRequest request, UnaryCall<AuthRoleGrantPermissionResponse> call) {
    change(
        new AuthChange.GrantIn(keyspace, RoleMessages.grant(request)),
        call.reply(header ->
            AuthRoleGrantPermissionResponse.newBuilder()
                .setHeader(AnswerHeaders.of(header))
                .build()));
  }

  private void revoke(
      AuthRoleRevokePermissionRequest request, UnaryCall<AuthRoleRevokePermissionResponse> call) {
    change(
        new AuthChange.RevokeIn(keyspace, RoleMessages.revoke(request)),
        call.reply(header ->
            AuthRoleRevokePermissionResponse.newBuilder()
                .setHeader(AnswerHeaders.of(header))
                .build()));
  }

  private void change(AuthChange change, Reply<Header> reply) {

    Runnable submit =
        () -> {
          // A drop revokes all permissions, and none may follow.
          var known = defaultShard.stateMachine().shardMap().keyspace(keyspace);
          if (known == null || known.closing()) {
            reply.failed(new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND));
          } else {
            defaultShard.accounts().change(change, reply);
          }
        };
    defaultShard
        .access()
        .requireLatestRoot(reply, () -> changes.whenGrowthEnabled(submit, reply::failed));
  }
}
