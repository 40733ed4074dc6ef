package io.concordkv.server.rpc;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.ClusterAuthentication;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.RoleMessages;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.api.Header;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.proto.etcdserverpb.AuthDisableRequest;
import io.concordkv.proto.etcdserverpb.AuthDisableResponse;
import io.concordkv.proto.etcdserverpb.AuthEnableResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleAddRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleAddResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleDeleteRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleDeleteResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleGetRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleGetResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleListRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleListResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleRevokePermissionResponse;
import io.concordkv.proto.etcdserverpb.AuthStatusRequest;
import io.concordkv.proto.etcdserverpb.AuthStatusResponse;
import io.concordkv.proto.etcdserverpb.AuthUserDeleteRequest;
import io.concordkv.proto.etcdserverpb.AuthUserDeleteResponse;
import io.concordkv.proto.etcdserverpb.AuthUserGetRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGetResponse;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthUserGrantRoleResponse;
import io.concordkv.proto.etcdserverpb.AuthUserListRequest;
import io.concordkv.proto.etcdserverpb.AuthUserListResponse;
import io.concordkv.proto.etcdserverpb.AuthUserRevokeRoleRequest;
import io.concordkv.proto.etcdserverpb.AuthUserRevokeRoleResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.grpc.ServerServiceDefinition;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Users, roles and permissions. [LoginCalls] has the calls with passwords.
final class AuthService {

  private final UserAccounts accounts;
  private final LoginCalls logins;

  /// The protection of the other keyspaces, or null if this one is not `default`.
  private final @Nullable ClusterAuthentication protection;

  AuthService(
      UserAccounts accounts, LoginCalls logins, @Nullable ClusterAuthentication protection) {
    this.protection = protection;
    this.accounts = accounts;
    this.logins = logins;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return logins
        .bind(service)
        .unary(EtcdMethods.AUTH_STATUS, this::status)
        .unary(EtcdMethods.AUTH_ENABLE, (_, call) -> enable(call))
        .unary(EtcdMethods.AUTH_DISABLE, this::disable)
        .unary(EtcdMethods.USER_GET, this::user)
        .unary(EtcdMethods.USER_LIST, this::users)
        .unary(EtcdMethods.USER_DELETE, this::deleteUser)
        .unary(EtcdMethods.USER_GRANT_ROLE, this::grantRole)
        .unary(EtcdMethods.USER_REVOKE_ROLE, this::revokeRole)
        .unary(EtcdMethods.ROLE_ADD, this::addRole)
        .unary(EtcdMethods.ROLE_GET, this::role)
        .unary(EtcdMethods.ROLE_LIST, this::roles)
        .unary(EtcdMethods.ROLE_DELETE, this::deleteRole)
        .unary(EtcdMethods.ROLE_GRANT_PERMISSION, this::grantPermission)
        .unary(EtcdMethods.ROLE_REVOKE_PERMISSION, this::revokePermission)
        .build();
  }

  private <A> void change(
      AuthChange change, UnaryCall<A> call, Function<ResponseHeader, A> message) {
    accounts.change(change, call.<Header>reply(header -> message.apply(AnswerHeaders.of(header))));
  }

  private void status(AuthStatusRequest request, UnaryCall<AuthStatusResponse> call) {
    accounts.status(
        call.reply(answer ->
            AuthStatusResponse.newBuilder()
                .setHeader(AnswerHeaders.of(answer.header()))
                .setEnabled(answer.value().enabled())
                .setAuthRevision(answer.value().revision())
                .build()));
  }

  private void enable(UnaryCall<AuthEnableResponse> call) {
    if (protection == null) {
      enable(call, Runnable::run);
    } else {
      protection.prepareEnable(call.handle(_ -> enable(call, protection::afterLeases)));
    }
  }

  /// @param whenEnforced runs its task when the change has taken effect on all members
  private void enable(UnaryCall<AuthEnableResponse> call, Consumer<Runnable> whenEnforced) {
    accounts.change(
        new AuthChange.Enable(),
        call.handle(header -> {
          var response = AuthEnableResponse.newBuilder().setHeader(AnswerHeaders.of(header));
          whenEnforced.accept(() -> call.answer(response.build()));
        }));
  }

  private void disable(AuthDisableRequest request, UnaryCall<AuthDisableResponse> call) {
    change(
        new AuthChange.Disable(),
        call,
        header -> AuthDisableResponse.newBuilder().setHeader(header).build());
  }

  private void user(AuthUserGetRequest request, UnaryCall<AuthUserGetResponse> call) {
    accounts.user(
        request.getName(),
        call.reply(answer ->
            AuthUserGetResponse.newBuilder()
                .setHeader(AnswerHeaders.of(answer.header()))
                .addAllRoles(answer.value().roles())
                .build()));
  }

  private void users(AuthUserListRequest request, UnaryCall<AuthUserListResponse> call) {
    accounts.users(
        call.reply(answer ->
            AuthUserListResponse.newBuilder()
                .setHeader(AnswerHeaders.of(answer.header()))
                .addAllUsers(answer.value())
                .build()));
  }

  private void deleteUser(AuthUserDeleteRequest request, UnaryCall<AuthUserDeleteResponse> call) {
    change(
        new AuthChange.DeleteUser(request.getName()),
        call,
        header -> AuthUserDeleteResponse.newBuilder().setHeader(header).build());
  }

  private void grantRole(
      AuthUserGrantRoleRequest request, UnaryCall<AuthUserGrantRoleResponse> call) {
    change(
        new AuthChange.GrantRole(request.getUser(), request.getRole()),
        call,
        header -> AuthUserGrantRoleResponse.newBuilder().setHeader(header).build());
  }

  private void revokeRole(
      AuthUserRevokeRoleRequest request, UnaryCall<AuthUserRevokeRoleResponse> call) {
    change(
        new AuthChange.RevokeRole(request.getName(), request.getRole()),
        call,
        header -> AuthUserRevokeRoleResponse.newBuilder().setHeader(header).build());
  }

  private void addRole(AuthRoleAddRequest request, UnaryCall<AuthRoleAddResponse> call) {
    change(
        new AuthChange.AddRole(request.getName()),
        call,
        header -> AuthRoleAddResponse.newBuilder().setHeader(header).build());
  }

  private void role(AuthRoleGetRequest request, UnaryCall<AuthRoleGetResponse> call) {
    accounts.role(
        request.getRole(), call.reply(answer -> RoleMessages.role(answer, AuthRole.OWN_KEYSPACE)));
  }

  private void roles(AuthRoleListRequest request, UnaryCall<AuthRoleListResponse> call) {
    accounts.roles(
        call.reply(answer ->
            AuthRoleListResponse.newBuilder()
                .setHeader(AnswerHeaders.of(answer.header()))
                .addAllRoles(answer.value())
                .build()));
  }

  private void deleteRole(AuthRoleDeleteRequest request, UnaryCall<AuthRoleDeleteResponse> call) {
    change(
        new AuthChange.DeleteRole(request.getRole()),
        call,
        header -> AuthRoleDeleteResponse.newBuilder().setHeader(header).build());
  }

  private void grantPermission(
      AuthRoleGrantPermissionRequest request, UnaryCall<AuthRoleGrantPermissionResponse> call) {
    if (!request.hasPerm()) {
      // As in etcd, the caller is checked first. The list of roles needs the same role.
      accounts.roles(call.handle(_ -> call.fail(ErrorCode.PERMISSION_NOT_GIVEN)));
      return;
    }
    change(
        RoleMessages.grant(request),
        call,
        header -> AuthRoleGrantPermissionResponse.newBuilder().setHeader(header).build());
  }

  private void revokePermission(
      AuthRoleRevokePermissionRequest request, UnaryCall<AuthRoleRevokePermissionResponse> call) {
    change(
        RoleMessages.revoke(request),
        call,
        header -> AuthRoleRevokePermissionResponse.newBuilder().setHeader(header).build());
  }
}
