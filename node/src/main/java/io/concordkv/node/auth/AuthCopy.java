package io.concordkv.node.auth;

import io.concordkv.storage.engine.WriteBatch;
import java.util.List;

/// All users and roles at one point in time, for copies in other formats.
///
/// @param enabled whether permissions are enforced
/// @param revision the number of changes, from 1 on
/// @param users in byte order of their names
/// @param roles in byte order of their names
public record AuthCopy(boolean enabled, long revision, List<AuthUser> users, List<AuthRole> roles) {
  public AuthCopy {
    users = List.copyOf(users);
    roles = List.copyOf(roles);
  }

  /// Whether there was ever a change.
  public boolean used() {
    return enabled || revision > 1;
  }

  /// Adds everything to the batch that writes a new state.
  public void write(WriteBatch batch) {
    if (used()) {
      batch.put(StoredAuth.SWITCH, StoredAuth.encode(new StoredAuth.Switch(enabled, revision)));
      users.forEach(user -> batch.put(StoredAuth.user(user.name()), StoredAuth.encode(user)));
      roles.forEach(role -> batch.put(StoredAuth.role(role.name()), StoredAuth.encode(role)));
    }
  }
}
