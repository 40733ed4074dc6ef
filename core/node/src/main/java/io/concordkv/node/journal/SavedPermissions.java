package io.concordkv.node.journal;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.node.auth.StoredAuth;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.EnvelopeCodec;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// Finds the permissions in sharded keyspaces, from the saved items of `default`.
public final class SavedPermissions {
  private final TreeMap<String, AuthRole> roles = new TreeMap<>();

  /// Takes the next item. Fails with a [io.concordkv.base.CorruptionError] if it is malformed.
  public void add(JournalItem item) {
    if (item instanceof JournalItem.BasePiece piece) {
      if (piece.number() == 0) {
        roles.clear();
      }
      BaseRows.forEach(
          piece,
          (key, value) -> {
            var role = StoredAuth.roleIn(key, value);
            if (role != null) {
              roles.put(role.name(), role);
            }
          });
    } else if (item instanceof JournalItem.Change record
        && EnvelopeCodec.decodeBare(record.command().detached())
            instanceof Command.Auth(var change)) {
      switch (change) {
        case AuthChange.GrantIn(var in, AuthChange.GrantPermission(var role, var permission)) ->
            roles.put(
                role,
                roles
                    .getOrDefault(role, AuthRole.unsharded(role, List.of()))
                    .grant(in, permission));
        case AuthChange.RevokeIn(var in, AuthChange.RevokePermission(var name, var span)) ->
            roles.computeIfPresent(name, (_, role) -> role.revoke(in, span));
        case AuthChange.RevokeAllIn(var in) ->
            roles.replaceAll((_, role) -> role.with(in, List.of()));
        case AuthChange.DeleteRole(var role) -> roles.remove(role);
        default -> {}
      }
    }
  }

  /// The permissions in a keyspace after the last item, by the names of their roles.
  public SortedMap<String, List<RolePermission>> byRoleIn(String sharded) {
    var all = new TreeMap<String, List<RolePermission>>();
    roles.forEach((name, role) -> all.put(name, role.permissionsIn(sharded)));
    all.values().removeIf(List::isEmpty);
    return all;
  }
}
