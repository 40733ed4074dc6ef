package io.concordkv.node.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.auth.UserSessions;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Simulation;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// The preview of a restore names the users who would have access. It must agree with the store.
final class SavedUsersProperty {
  private static final List<String> LOCAL = List.of("root", "ann");
  private static final List<String> USERS = List.of("root", "ann", "ldap/eve");
  private static final List<String> ROLES = List.of("root", "r", "s");

  @Test
  void saved_users_equal_those_of_the_store() {
    Gen.check(100, SavedUsersProperty::once);
  }

  private static void once(Gen gen) {
    var store = new AuthStore(new UserSessions(new Simulation(1).env("n").clock()));
    var saved = new SavedUsers();
    for (int step = 1; step <= 80; step++) {
      var change = change(gen, store, step);
      if (store.apply(change, Principal.CLUSTER, step, new WriteBatch()) == null) {
        saved.add(change);
      }
      assertThat(summary(saved.copy())).as("after %s", change).isEqualTo(summary(store.copy()));
    }
  }

  private static AuthChange change(Gen gen, AuthStore store, int step) {
    var password = new PasswordHash(Bytes.of("hash" + step));
    var user = gen.oneOf(USERS);
    var role = gen.oneOf(ROLES);
    return gen.oneOf(
        new AuthChange.Enable(),
        new AuthChange.Disable(),
        new AuthChange.AddUser(gen.oneOf(LOCAL), password, false),
        new AuthChange.ChangePassword(gen.oneOf(LOCAL), password),
        new AuthChange.DeleteUser(user),
        new AuthChange.DeleteExternal(user, step),
        new AuthChange.AddRole(role),
        new AuthChange.DeleteRole(role),
        new AuthChange.GrantRole(user, role),
        new AuthChange.RevokeRole(user, role),
        new AuthChange.ResetRoot(password),
        // A member proposes only the roles that it knows.
        new AuthChange.Enroll(
            USERS.getLast(), store.existingRoles(gen.list(2, each -> each.oneOf(ROLES))), step));
  }

  private static Set<Object> summary(AuthCopy copy) {
    var all = new HashSet<Object>(Set.of(copy.enabled()));
    copy.users()
        .forEach(user -> all.add(List.of(user.name(), user.password().text(), user.roles())));
    return all;
  }
}
