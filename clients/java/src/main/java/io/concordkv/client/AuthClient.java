package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.authpb.UserAddOptions;
import io.concordkv.proto.etcdserverpb.AuthDisableRequest;
import io.concordkv.proto.etcdserverpb.AuthDisableResponse;
import io.concordkv.proto.etcdserverpb.AuthEnableRequest;
import io.concordkv.proto.etcdserverpb.AuthEnableResponse;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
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
import io.concordkv.proto.etcdserverpb.AuthUserAddRequest;
import io.concordkv.proto.etcdserverpb.AuthUserAddResponse;
import io.concordkv.proto.etcdserverpb.AuthUserChangePasswordRequest;
import io.concordkv.proto.etcdserverpb.AuthUserChangePasswordResponse;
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
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.grpc.Metadata;

/// Manages users, roles and their permissions, and turns authentication on and off. Changes need
/// the role `root` as soon as authentication is on.
///
/// A failed call throws a [ClientException]. After [ClientException.OutcomeUnknown], a change may
/// have been applied: check the current state before you retry.
public final class AuthClient {
  private final CallRouter calls;

  AuthClient(CallRouter calls) {
    this.calls = calls;
  }

  /// Whether authentication is on, with the revision of users, roles and permissions.
  public AuthStatusResponse status() {
    return CallRouter.await(
        calls.localRead(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.getDefaultInstance()));
  }

  /// Logs in, and returns the token of the user. The calls of this client keep their own user.
  public String login(String name, String password) {
    var request = AuthenticateRequest.newBuilder().setName(name).setPassword(password).build();
    return CallRouter.await(calls.authenticate(new Metadata(), request)).getToken();
  }

  /// Requires a login for all further calls. The user `root` must exist and have the role `root`.
  public AuthEnableResponse enable() {
    return calls.awaitWrite(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance());
  }

  /// Turns authentication off. Users and roles are kept.
  ///
  /// @throws ClientException.Rejected with `KEYSPACE_KEEPS_USERS` in a keyspace that `default`
  ///   protects, or with `TENANTS_NEED_AUTH` while tenants depend on it
  public AuthDisableResponse disable() {
    return calls.awaitWrite(
        AuthGrpc.getAuthDisableMethod(), AuthDisableRequest.getDefaultInstance());
  }

  /// Adds a user who has no roles yet.
  ///
  /// @throws ClientException.Rejected with `USER_EXISTS` if the name is taken
  public AuthUserAddResponse addUser(String name, String password) {
    return calls.awaitWrite(
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder().setName(name).setPassword(password).build());
  }

  /// Adds a user without a password, who can only identify with a certificate.
  public AuthUserAddResponse addUserWithoutPassword(String name) {
    return calls.awaitWrite(
        AuthGrpc.getUserAddMethod(),
        AuthUserAddRequest.newBuilder()
            .setName(name)
            .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
            .build());
  }

  /// Returns the roles of a user.
  public AuthUserGetResponse user(String name) {
    return calls.awaitRead(
        AuthGrpc.getUserGetMethod(), AuthUserGetRequest.newBuilder().setName(name).build());
  }

  /// Returns the names of all users.
  public AuthUserListResponse users() {
    return calls.awaitRead(AuthGrpc.getUserListMethod(), AuthUserListRequest.getDefaultInstance());
  }

  /// Deletes a user.
  ///
  /// @throws ClientException.Rejected if the user does not exist, or is `root` while authentication
  ///   is on
  public AuthUserDeleteResponse deleteUser(String name) {
    return calls.awaitWrite(
        AuthGrpc.getUserDeleteMethod(), AuthUserDeleteRequest.newBuilder().setName(name).build());
  }

  /// Sets the password of a user. It invalidates the tokens of that user.
  public AuthUserChangePasswordResponse changePassword(String name, String password) {
    return calls.awaitWrite(
        AuthGrpc.getUserChangePasswordMethod(),
        AuthUserChangePasswordRequest.newBuilder().setName(name).setPassword(password).build());
  }

  /// Gives a user the permissions of a role.
  ///
  /// @throws ClientException.Rejected with `USER_NOT_FOUND` or `ROLE_NOT_FOUND`
  public AuthUserGrantRoleResponse grantRole(String user, String role) {
    return calls.awaitWrite(
        AuthGrpc.getUserGrantRoleMethod(),
        AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
  }

  /// Removes a role from a user.
  ///
  /// @throws ClientException.Rejected with `ROLE_NOT_GRANTED` if the user does not have it
  public AuthUserRevokeRoleResponse revokeRole(String user, String role) {
    return calls.awaitWrite(
        AuthGrpc.getUserRevokeRoleMethod(),
        AuthUserRevokeRoleRequest.newBuilder().setName(user).setRole(role).build());
  }

  /// Adds a role that has no permissions yet.
  ///
  /// @throws ClientException.Rejected with `ROLE_EXISTS` if the name is taken
  public AuthRoleAddResponse addRole(String name) {
    return calls.awaitWrite(
        AuthGrpc.getRoleAddMethod(), AuthRoleAddRequest.newBuilder().setName(name).build());
  }

  /// Returns the permissions of a role.
  public AuthRoleGetResponse role(String name) {
    return calls.awaitRead(
        AuthGrpc.getRoleGetMethod(), AuthRoleGetRequest.newBuilder().setRole(name).build());
  }

  /// Returns the names of all roles.
  public AuthRoleListResponse roles() {
    return calls.awaitRead(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.getDefaultInstance());
  }

  /// Deletes a role and takes it away from its users.
  public AuthRoleDeleteResponse deleteRole(String name) {
    return calls.awaitWrite(
        AuthGrpc.getRoleDeleteMethod(), AuthRoleDeleteRequest.newBuilder().setRole(name).build());
  }

  /// Lets a role read or write a range of keys.
  ///
  /// @param permission its range end is exclusive. An empty end selects the single key, and one
  ///   zero byte selects all keys from its key on
  public AuthRoleGrantPermissionResponse grantPermission(String role, Permission permission) {
    return calls.awaitWrite(
        AuthGrpc.getRoleGrantPermissionMethod(),
        AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(permission).build());
  }

  /// Revokes the permissions of a role for exactly this range.
  public AuthRoleRevokePermissionResponse revokePermission(
      String role, ByteString key, ByteString rangeEnd) {
    return calls.awaitWrite(
        AuthGrpc.getRoleRevokePermissionMethod(),
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(role)
            .setKey(key)
            .setRangeEnd(rangeEnd)
            .build());
  }
}
