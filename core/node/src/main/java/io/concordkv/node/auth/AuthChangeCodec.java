package io.concordkv.node.auth;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Span;

/// Encodes changes of users and roles. The format is docs/formats/command.md.
public final class AuthChangeCodec {
  private static final int ENABLE = 1;
  private static final int DISABLE = 2;
  private static final int ADD_USER = 3;
  private static final int DELETE_USER = 4;
  private static final int CHANGE_PASSWORD = 5;
  private static final int GRANT_ROLE = 6;
  private static final int REVOKE_ROLE = 7;
  private static final int ADD_ROLE = 8;
  private static final int DELETE_ROLE = 9;
  private static final int GRANT_PERMISSION = 10;
  private static final int REVOKE_PERMISSION = 11;
  private static final int LOGIN = 12;
  private static final int RESET_ROOT = 13;
  private static final int TIMED_LOGIN = 14;
  private static final int ENROLL = 15;
  private static final int DELETE_EXTERNAL = 16;
  private static final int GRANT_IN = 20;
  private static final int REVOKE_IN = 21;
  private static final int REVOKE_ALL_IN = 22;

  private AuthChangeCodec() {}

  public static void write(ByteWriter out, AuthChange change) {
    switch (change) {
      case AuthChange.Enable() -> out.u8(ENABLE);
      case AuthChange.Disable() -> out.u8(DISABLE);
      case AuthChange.AddUser(var name, var password, var passwordless) ->
          out.u8(ADD_USER).text(name).bytes(password.text()).flag(passwordless);
      case AuthChange.DeleteUser(var name) -> out.u8(DELETE_USER).text(name);
      case AuthChange.ChangePassword(var user, var password) ->
          out.u8(CHANGE_PASSWORD).text(user).bytes(password.text());
      case AuthChange.GrantRole(var user, var role) -> out.u8(GRANT_ROLE).text(user).text(role);
      case AuthChange.RevokeRole(var user, var role) -> out.u8(REVOKE_ROLE).text(user).text(role);
      case AuthChange.AddRole(var name) -> out.u8(ADD_ROLE).text(name);
      case AuthChange.DeleteRole(var name) -> out.u8(DELETE_ROLE).text(name);
      case AuthChange.GrantPermission(var role, var permission) ->
          writePermission(out.u8(GRANT_PERMISSION).text(role), permission);
      case AuthChange.RevokePermission(var role, var span) ->
          out.u8(REVOKE_PERMISSION).text(role).bytes(span.key()).bytes(span.end());
      case AuthChange.GrantIn(var keyspace, AuthChange.GrantPermission(var role, var permission)) ->
          writePermission(out.u8(GRANT_IN).text(keyspace).text(role), permission);
      case AuthChange.RevokeIn(var keyspace, AuthChange.RevokePermission(var role, var span)) ->
          out.u8(REVOKE_IN).text(keyspace).text(role).bytes(span.key()).bytes(span.end());
      case AuthChange.RevokeAllIn(var keyspace) -> out.u8(REVOKE_ALL_IN).text(keyspace);
      case AuthChange.ResetRoot(var password) -> out.u8(RESET_ROOT).bytes(password.text());
      case AuthChange.Login(var user, var secret, var idle) when idle > 0 ->
          out.u8(TIMED_LOGIN).text(user).bytes(secret).varint(idle);
      case AuthChange.Login(var user, var secret, _) -> out.u8(LOGIN).text(user).bytes(secret);
      case AuthChange.Enroll(var user, var roles, var issued) ->
          out.u8(ENROLL).text(user).list(roles, ByteWriter::text).varint(issued);
      case AuthChange.DeleteExternal(var user, var millis) ->
          out.u8(DELETE_EXTERNAL).text(user).varint(millis);
    }
  }

  public static AuthChange read(ByteReader in) {
    int kind = in.u8();
    return switch (kind) {
      case ENABLE -> new AuthChange.Enable();
      case DISABLE -> new AuthChange.Disable();
      case ADD_USER -> new AuthChange.AddUser(in.text(), new PasswordHash(in.bytes()), in.flag());
      case DELETE_USER -> new AuthChange.DeleteUser(in.text());
      case CHANGE_PASSWORD ->
          new AuthChange.ChangePassword(in.text(), new PasswordHash(in.bytes()));
      case GRANT_ROLE -> new AuthChange.GrantRole(in.text(), in.text());
      case REVOKE_ROLE -> new AuthChange.RevokeRole(in.text(), in.text());
      case ADD_ROLE -> new AuthChange.AddRole(in.text());
      case DELETE_ROLE -> new AuthChange.DeleteRole(in.text());
      case GRANT_PERMISSION -> readGrant(in);
      case REVOKE_PERMISSION -> readRevoke(in);
      case GRANT_IN -> new AuthChange.GrantIn(in.text(), readGrant(in));
      case REVOKE_IN -> new AuthChange.RevokeIn(in.text(), readRevoke(in));
      case REVOKE_ALL_IN -> new AuthChange.RevokeAllIn(in.text());
      case RESET_ROOT -> new AuthChange.ResetRoot(new PasswordHash(in.bytes()));
      case LOGIN -> new AuthChange.Login(in.text(), in.bytes(), 0);
      case TIMED_LOGIN -> new AuthChange.Login(in.text(), in.bytes(), in.varint());
      case ENROLL -> new AuthChange.Enroll(in.text(), in.list(ByteReader::text), in.varint());
      case DELETE_EXTERNAL -> new AuthChange.DeleteExternal(in.text(), in.varint());
      default -> throw new CorruptionError("a change of users of the unknown kind " + kind);
    };
  }

  static void writePermission(ByteWriter out, RolePermission permission) {
    out.u32(permission.type()).bytes(permission.span().key()).bytes(permission.span().end());
  }

  static RolePermission readPermission(ByteReader in) {
    return new RolePermission(in.u32(), new Span(in.bytes(), in.bytes()));
  }

  private static AuthChange.GrantPermission readGrant(ByteReader in) {
    return new AuthChange.GrantPermission(in.text(), readPermission(in));
  }

  private static AuthChange.RevokePermission readRevoke(ByteReader in) {
    return new AuthChange.RevokePermission(in.text(), new Span(in.bytes(), in.bytes()));
  }
}
