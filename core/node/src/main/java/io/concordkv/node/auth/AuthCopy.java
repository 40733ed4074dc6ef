package io.concordkv.node.auth;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// All users and roles at one point in time, for copies in other formats.
///
/// @param enabled whether permissions are enforced
/// @param revision the number of changes, from 1 on
/// @param users in byte order of their names
/// @param roles in byte order of their names
/// @param deleted the times at which external users were deleted, in milliseconds
public record AuthCopy(
    boolean enabled,
    long revision,
    List<AuthUser> users,
    List<AuthRole> roles,
    SortedMap<String, Long> deleted) {
  /// The state of a new keyspace.
  public static final AuthCopy NONE = AuthCopy.withoutDeletions(false, 1, List.of(), List.of());

  public AuthCopy {
    users = List.copyOf(users);
    roles = List.copyOf(roles);
    deleted = Collections.unmodifiableSortedMap(new TreeMap<>(deleted));
  }

  /// A copy that records no deleted users.
  public static AuthCopy withoutDeletions(
      boolean enabled, long revision, List<AuthUser> users, List<AuthRole> roles) {
    return new AuthCopy(enabled, revision, users, roles, new TreeMap<>());
  }

  /// Whether there was ever a change.
  public boolean used() {
    return enabled || revision > 1;
  }

  /// Adds everything to the batch that writes a new state.
  public void write(WriteBatch batch) {
    if (used()) {
      batch.put(StoredAuth.SWITCH, StoredAuth.encode(new StoredAuth.Switch(enabled, revision)));
      deleted.forEach((user, millis) -> DeletedUsers.write(user, millis, batch));
      users.forEach(user -> batch.put(StoredAuth.user(user.name()), StoredAuth.encode(user)));
      roles.forEach(role -> batch.put(StoredAuth.role(role.name()), StoredAuth.encode(role)));
    }
  }

  /// These users at another revision, from before which no proof of an identity is valid.
  public AuthCopy at(long next) {
    var renewed = users.stream().map(user -> user.with(user.password(), next)).toList();
    return new AuthCopy(enabled, next, renewed, roles, deleted);
  }

  /// These users without their permissions in sharded keyspaces, which only `default` has.
  public AuthCopy withoutSharded() {
    return new AuthCopy(
        enabled,
        revision,
        users,
        roles.stream().map(role -> AuthRole.unsharded(role.name(), role.permissions())).toList(),
        deleted);
  }

  public void encode(ByteWriter out) {
    out.flag(enabled)
        .varint(revision)
        .list(users, (w, user) -> w.bytes(StoredAuth.encode(user)))
        .list(roles, (w, role) -> w.bytes(StoredAuth.encode(role)))
        .list(
            List.copyOf(deleted.entrySet()),
            (w, each) -> w.text(each.getKey()).varint(each.getValue()));
  }

  public static AuthCopy decode(ByteReader in) {
    return new AuthCopy(
        in.flag(),
        in.varint(),
        in.list(each -> StoredAuth.decodeUser(each.bytes())),
        in.list(each -> StoredAuth.decodeRole(each.bytes())),
        in.list(each -> Map.entry(each.text(), each.varint())).stream()
            .collect(
                Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, Math::max, TreeMap::new)));
  }
}
