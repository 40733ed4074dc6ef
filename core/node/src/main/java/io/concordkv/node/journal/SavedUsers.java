package io.concordkv.node.journal;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.base.Bytes;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.StoredAuth;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.EnvelopeCodec;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Finds the names, password hashes and roles of the users in a backup, and whether authentication
/// is on.
public final class SavedUsers {
  private final TreeMap<String, PasswordHash> users = new TreeMap<>();
  private final TreeMap<String, TreeSet<String>> roles = new TreeMap<>();

  /// [AuthUser#since] as of the base. Later users have none.
  private final TreeMap<String, Long> since = new TreeMap<>();

  /// Whether authentication is on after the items so far.
  private boolean enabled;

  /// The run and the last position of the previous object.
  private String run = "";

  /// The position of the last item.
  private long position;

  /// Whether the current base has no further users. They precede its other rows.
  private boolean afterUsers;

  SavedUsers() {}

  /// The users of each shard of `point`, without permissions. It skips objects that only continue a
  /// base. Blocks.
  public static Map<Long, AuthCopy> of(RestorePoint point) {
    var shards = new TreeMap<Long, SavedUsers>();
    point.catalog().shardIds().forEach(shard -> shards.put(shard, new SavedUsers()));
    for (var part : point.parts()) {
      boolean needed = false;
      for (var last : part.data().last().byShard().entrySet()) {
        var shard = shards.get(last.getKey());
        needed |= shard != null && shard.advance(part.run(), last.getValue());
      }
      if (needed) {
        for (var read : point.history().read(part)) {
          var shard = shards.get(read.shard());
          if (shard != null) {
            read.between(ShardPositions.ABSENT, point.cut().of(read.shard()))
                .items()
                .forEach(shard::add);
          }
        }
      }
    }
    var found = new TreeMap<Long, AuthCopy>();
    shards.forEach((id, shard) -> found.put(id, shard.copy()));
    return found;
  }

  /// Returns whether the next object may change the users.
  private boolean advance(String nextRun, long nextPosition) {
    boolean continues = afterUsers && nextRun.equals(run) && nextPosition == position;
    run = nextRun;
    position = nextPosition;
    return !continues;
  }

  private void add(JournalItem item) {
    if (item instanceof JournalItem.BasePiece piece) {
      if (piece.number() == 0) {
        users.clear();
        roles.clear();
        since.clear();
        enabled = false;
      }
      BaseRows.forEach(piece, this::add);
    } else if (item instanceof JournalItem.Change record
        && EnvelopeCodec.decodeBare(record.command().detached())
            instanceof Command.Auth(var change)) {
      add(change);
    }
  }

  private void add(Bytes key, Bytes value) {
    afterUsers = StoredAuth.ROWS.stream().noneMatch(range -> range.contains(key));
    enabled |= StoredAuth.enables(key, value);
    var user = StoredAuth.userIn(key, value);
    if (user != null) {
      users.put(user.name(), user.password());
      since.put(user.name(), user.since());
      rolesOf(user.name()).addAll(user.roles());
    }
  }

  /// Adds a change that has succeeded.
  void add(AuthChange change) {
    switch (change) {
      case AuthChange.Enable _ -> enabled = true;
      case AuthChange.Disable _ -> enabled = false;
      case AuthChange.AddUser(var name, var password, _) -> users.put(name, password);
      case AuthChange.ChangePassword(var name, var password) -> users.put(name, password);
      case AuthChange.Enroll(var name, var proved, _) -> {
        users.putIfAbsent(name, PasswordHash.EXTERNAL);
        roles.put(name, new TreeSet<>(proved));
      }
      case AuthChange.DeleteUser(var name) -> remove(name);
      case AuthChange.DeleteExternal(var name, _) -> remove(name);
      case AuthChange.GrantRole(var name, var role) -> rolesOf(name).add(role);
      case AuthChange.RevokeRole(var name, var role) -> rolesOf(name).remove(role);
      case AuthChange.DeleteRole(var role) -> roles.values().forEach(each -> each.remove(role));
      case AuthChange.ResetRoot(var password) -> {
        users.put(AuthUser.ROOT, password);
        roles.put(AuthUser.ROOT, new TreeSet<>(List.of(AuthRole.ROOT)));
        enabled = true;
      }
      default -> {}
    }
  }

  private void remove(String user) {
    users.remove(user);
    roles.remove(user);
    since.remove(user);
  }

  private Set<String> rolesOf(String user) {
    return roles.computeIfAbsent(user, _ -> new TreeSet<>());
  }

  AuthCopy copy() {
    return AuthCopy.withoutDeletions(
        enabled,
        1,
        users.entrySet().stream()
            .map(each ->
                AuthUser.withoutLogins(
                    each.getKey(),
                    each.getValue(),
                    false,
                    List.copyOf(rolesOf(each.getKey())),
                    since.getOrDefault(each.getKey(), 0L)))
            .toList(),
        List.of());
  }
}
