package io.concordkv.edge.wire;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Answer;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.etcdserverpb.AuthRoleGetResponse;
import io.concordkv.proto.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.concordkv.proto.etcdserverpb.AuthRoleRevokePermissionRequest;
import java.util.List;

/// Converts the permissions of roles between messages and records.
public final class RoleMessages {
  private static final Permission EVERYTHING =
      Permission.newBuilder()
          .setPermType(Permission.Type.READWRITE)
          .setRangeEnd(ByteString.copyFrom(new byte[1]))
          .build();

  private RoleMessages() {}

  /// As etcd, shows the implicit permission of the role `root` instead of granted ones.
  ///
  /// @param keyspace a sharded one, or [AuthRole#OWN_KEYSPACE]
  public static AuthRoleGetResponse role(Answer<AuthRole> answer, String keyspace) {
    var role = answer.value();
    return AuthRoleGetResponse.newBuilder()
        .setHeader(AnswerHeaders.of(answer.header()))
        .addAllPerm(
            role.name().equals(AuthRole.ROOT)
                ? List.of(EVERYTHING)
                : role.permissionsIn(keyspace).stream().map(RoleMessages::message).toList())
        .build();
  }

  private static Permission message(RolePermission permission) {
    return Permission.newBuilder()
        .setPermTypeValue(permission.type())
        .setKey(ByteStrings.of(permission.span().key()))
        .setRangeEnd(ByteStrings.of(permission.span().end()))
        .build();
  }

  public static AuthChange.GrantPermission grant(AuthRoleGrantPermissionRequest request) {
    if (!request.hasPerm()) {
      throw new ConcordException(ErrorCode.PERMISSION_NOT_GIVEN);
    }
    var given = request.getPerm();
    return new AuthChange.GrantPermission(
        request.getName(),
        new RolePermission(given.getPermTypeValue(), span(given.getKey(), given.getRangeEnd())));
  }

  public static AuthChange.RevokePermission revoke(AuthRoleRevokePermissionRequest request) {
    return new AuthChange.RevokePermission(
        request.getRole(), span(request.getKey(), request.getRangeEnd()));
  }

  /// A copy, because the bytes of a request belong to its message.
  private static Span span(ByteString key, ByteString end) {
    return new Span(Bytes.wrap(key.toByteArray()), Bytes.wrap(end.toByteArray()));
  }
}
