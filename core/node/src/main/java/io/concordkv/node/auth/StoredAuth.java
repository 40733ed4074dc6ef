package io.concordkv.node.auth;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The keys and values of users and roles in the engine of a shard. They are in the table of shard
/// data, so that every snapshot contains them. The format is docs/formats/shard.md.
public final class StoredAuth {
  private static final int SHARD = 6;
  private static final Bytes PREFIX =
      new ByteWriter().u8(SHARD).u32(0).raw(Bytes.of("auth/")).finish();
  private static final Bytes USERS = PREFIX.plus(Bytes.of("user/"));
  private static final Bytes ROLES = PREFIX.plus(Bytes.of("role/"));

  static final Bytes SWITCH = PREFIX.plus(Bytes.of("state"));
  static final Bytes DELETED = SWITCH.plus(Bytes.of("/deleted/"));
  static final KeyRange ALL_USERS = KeyRange.prefix(USERS);
  static final KeyRange ALL_ROLES = KeyRange.prefix(ROLES);

  /// All rows. The switch is first, so that a partial copy never permits more than a complete one.
  public static final List<KeyRange> ROWS = List.of(KeyRange.prefix(SWITCH), ALL_ROLES, ALL_USERS);

  /// Whether authentication is enabled, and the revision of all users and roles.
  record Switch(boolean enabled, long revision) {}

  private StoredAuth() {}

  /// Describes the pair at `key` without secrets, for tools that print a store. Returns null if the
  /// pair does not belong to the users and roles.
  public static @Nullable String describe(Bytes key) {
    if (key.equals(SWITCH)) {
      return "state";
    } else if (key.startsWith(DELETED)) {
      return "deleted user " + key.slice(DELETED.length()).toUtf8();
    }
    return ALL_USERS.contains(key)
        ? "user " + key.slice(USERS.length()).toUtf8()
        : ALL_ROLES.contains(key) ? "role " + key.slice(ROLES.length()).toUtf8() : null;
  }

  /// Whether the pair at `key` is a user or a role. They contain hashes of passwords, and keys of
  /// clients.
  public static boolean isUserOrRole(Bytes key) {
    return ALL_USERS.contains(key) || ALL_ROLES.contains(key) || key.startsWith(DELETED);
  }

  /// Fails with a [io.concordkv.base.CorruptionError] if one of the [#ROWS] cannot be read.
  public static void check(Bytes key, Bytes value) {
    if (ALL_USERS.contains(key)) {
      var _ = decodeUser(value);
    } else if (ALL_ROLES.contains(key)) {
      var _ = decodeRole(value);
    } else if (key.startsWith(DELETED)) {
      var _ = new ByteReader(value).varint();
    } else {
      var _ = decodeSwitch(value);
    }
  }

  /// The role in a pair, or null if the pair stores no role.
  public static @Nullable AuthRole roleIn(Bytes key, Bytes value) {
    return ALL_ROLES.contains(key) ? decodeRole(value.detached()) : null;
  }

  /// The user in a pair, or null if the pair stores no user.
  public static @Nullable AuthUser userIn(Bytes key, Bytes value) {
    return ALL_USERS.contains(key) ? decodeUser(value.detached()) : null;
  }

  /// Whether the pair turns authentication on.
  public static boolean enables(Bytes key, Bytes value) {
    return key.equals(SWITCH) && decodeSwitch(value).enabled();
  }

  /// The memory for a user or a role; 0 for other rows.
  public static long memoryBytes(Bytes key, Bytes value) {
    if (ALL_USERS.contains(key)) {
      return 2 * AuthSizes.of(decodeUser(value));
    }
    return ALL_ROLES.contains(key) ? 2 * AuthSizes.of(decodeRole(value)) : 0;
  }

  static Bytes user(String name) {
    return USERS.plus(Bytes.of(name));
  }

  static Bytes role(String name) {
    return ROLES.plus(Bytes.of(name));
  }

  static Bytes encode(Switch state) {
    return new ByteWriter().flag(state.enabled()).varint(state.revision()).finish();
  }

  static Switch decodeSwitch(Bytes encoded) {
    var in = new ByteReader(encoded);
    var state = new Switch(in.flag(), in.varint());
    in.end();
    return state;
  }

  static Bytes encode(AuthUser user) {
    var out =
        new ByteWriter()
            .text(user.name())
            .bytes(user.password().text())
            .flag(user.passwordless())
            .list(user.roles(), ByteWriter::text)
            .varint(user.since());
    user.logins().forEach(each -> out.varint(each.revision()).list(each.roles(), ByteWriter::text));
    return out.finish();
  }

  static AuthUser decodeUser(Bytes encoded) {
    var in = new ByteReader(encoded);
    var name = in.text();
    var password = new PasswordHash(in.bytes());
    boolean passwordless = in.flag();
    var roles = in.list(ByteReader::text);
    long since = in.varint();
    var logins = new ArrayList<AuthUser.ProvedRoles>();
    while (in.remaining() > 0) {
      logins.add(new AuthUser.ProvedRoles(in.varint(), in.list(ByteReader::text)));
    }
    return new AuthUser(name, password, passwordless, roles, since, logins);
  }

  static Bytes encode(AuthRole role) {
    var out =
        new ByteWriter()
            .text(role.name())
            .list(role.permissions(), AuthChangeCodec::writePermission);
    role.sharded()
        .forEach((keyspace, all) -> out.text(keyspace).list(all, AuthChangeCodec::writePermission));
    return out.finish();
  }

  static AuthRole decodeRole(Bytes encoded) {
    var in = new ByteReader(encoded);
    var name = in.text();
    var own = in.list(AuthChangeCodec::readPermission);
    var sharded = new TreeMap<String, List<RolePermission>>();
    while (in.remaining() > 0) {
      sharded.put(in.text(), in.list(AuthChangeCodec::readPermission));
    }
    return new AuthRole(name, own, sharded);
  }
}
