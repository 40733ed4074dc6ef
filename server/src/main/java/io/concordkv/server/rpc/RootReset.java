package io.concordkv.server.rpc;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.auth.PasswordHasher;
import io.concordkv.edge.call.RefusedCalls;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.proto.v1.ResetRootRequest;
import io.concordkv.proto.v1.ResetRootResponse;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;

/// Sets the password of the root of a keyspace, at a member with a replica. [KeyspaceService] sends
/// the call there.
///
/// It first stores the flag `closed`, which proves that all members know the command of the reset.
final class RootReset {
  private static final Status BAD_PASSWORD =
      Status.INVALID_ARGUMENT.withDescription(
          "concordkv: the password of root must have 1 to " + PasswordHasher.MAX_BYTES + " bytes");

  private final String keyspace;
  private final KeyspaceChanges keyspaces;
  private final UserAccounts accounts;
  private final PasswordHasher passwords;

  /// @param accounts those of `keyspace`
  RootReset(
      String keyspace, KeyspaceChanges keyspaces, UserAccounts accounts, PasswordHasher passwords) {
    this.keyspace = keyspace;
    this.keyspaces = keyspaces;
    this.accounts = accounts;
    this.passwords = passwords;
  }

  /// @param service checks callers with the users of the default keyspace
  ServerServiceDefinition bind(ServiceBuilder service) {
    return service.unary(KeyspaceService.RESET_ROOT, this::reset).build();
  }

  private void reset(ResetRootRequest request, UnaryCall<ResetRootResponse> call) {
    var password = request.getPasswordBytes();
    if (!request.getName().equals(keyspace)) {
      call.fail(RefusedCalls.WHOLE_CLUSTER);
    } else if (password.isEmpty() || password.size() > PasswordHasher.MAX_BYTES) {
      call.fail(BAD_PASSWORD);
    } else {
      passwords
          .onFailure(e -> call.fail(LoginCalls.statusOf(e)))
          .hash(password.toByteArray(), call::ended, hash -> close(hash, call));
    }
  }

  private void close(PasswordHash hash, UnaryCall<ResetRootResponse> call) {
    keyspaces.map(
        call.handle(map -> {
          var known = map.keyspace(keyspace);
          if (known != null && known.settings().closed()) {
            apply(hash, call);
          } else {
            keyspaces.markClosed(keyspace, call.handle(_ -> apply(hash, call)));
          }
        }));
  }

  /// False while the default keyspace has no authentication, and so admits every caller.
  private static boolean isClusterRoot(UnaryCall<?> call) {
    return !call.principal().name().isEmpty();
  }

  private void apply(PasswordHash hash, UnaryCall<ResetRootResponse> call) {
    accounts.resetRoot(
        hash,
        isClusterRoot(call),
        call.handle(
            roots -> call.answer(ResetRootResponse.newBuilder().addAllOtherRoots(roots).build()),
            error ->
                call.fail(
                    error.code() == ErrorCode.USER_EMPTY
                        ? ErrorStatuses.of(ErrorCode.NO_CLUSTER_ROOT)
                        : ErrorStatuses.of(error))));
  }
}
