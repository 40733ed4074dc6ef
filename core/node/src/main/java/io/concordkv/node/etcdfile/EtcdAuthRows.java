package io.concordkv.node.etcdfile;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.RolePermission;
import java.util.ArrayList;

/// Users and roles as messages of etcd's package `authpb`.
final class EtcdAuthRows {
  static final String AUTH = "auth";
  static final String USERS = "authUsers";
  static final String ROLES = "authRoles";
  static final Bytes ENABLED = Bytes.of("authEnabled");
  static final Bytes REVISION = Bytes.of("authRevision");

  private EtcdAuthRows() {}

  static Bytes user(AuthUser user) {
    var out = new ByteWriter();
    EtcdRows.bytes(out, 1, Bytes.of(user.name()));
    EtcdRows.bytes(out, 2, user.password().text());
    user.roles().forEach(role -> EtcdRows.bytes(out, 3, Bytes.of(role)));
    var options = EtcdRows.number(new ByteWriter(), 1, user.passwordless() ? 1 : 0).finish();
    EtcdRows.bytes(out, 4, options);
    return out.finish();
  }

  /// @param revision the revision of all users and roles
  static AuthUser user(Bytes message, long revision) {
    var texts = new Bytes[] {Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY};
    var roles = new ArrayList<String>();
    EtcdRows.read(
        message,
        (_, _) -> {},
        (field, value) -> {
          if (field == 3) {
            roles.add(value.toUtf8());
          } else {
            texts[field] = value;
          }
        },
        4);
    var passwordless = new boolean[1];
    EtcdRows.read(texts[4], (_, value) -> passwordless[0] = value != 0, (_, _) -> {}, 1);
    roles.sort(null);
    return AuthUser.withoutLogins(
        texts[1].toUtf8(), new PasswordHash(texts[2].detached()), passwordless[0], roles, revision);
  }

  static Bytes role(AuthRole role) {
    var out = new ByteWriter();
    EtcdRows.bytes(out, 1, Bytes.of(role.name()));
    for (var permission : role.permissions()) {
      var inner = EtcdRows.number(new ByteWriter(), 1, permission.type());
      EtcdRows.bytes(inner, 2, permission.span().key());
      EtcdRows.bytes(inner, 3, permission.span().end());
      // Present even if it is empty: a permission to read has type 0.
      out.varint(2 << 3 | 2).bytes(inner.finish());
    }
    return out.finish();
  }

  static AuthRole role(Bytes message) {
    var name = new Bytes[] {Bytes.EMPTY};
    var permissions = new ArrayList<RolePermission>();
    EtcdRows.read(
        message,
        (_, _) -> {},
        (field, value) -> {
          if (field == 2) {
            permissions.add(permission(value));
          } else {
            name[0] = value;
          }
        },
        2);
    return AuthRole.unsharded(name[0].toUtf8(), permissions);
  }

  private static RolePermission permission(Bytes message) {
    var type = new int[1];
    var keys = new Bytes[] {Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY};
    EtcdRows.read(
        message,
        (field, value) -> type[0] = field == 1 ? (int) (long) value : type[0],
        (field, value) -> keys[field] = value.detached(),
        3);
    return new RolePermission(type[0], new Span(keys[2], keys[3]));
  }
}
