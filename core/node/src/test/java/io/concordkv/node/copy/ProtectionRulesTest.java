package io.concordkv.node.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProtectionRulesTest {
  private final Map<KeyspaceDescriptor, AuthCopy> tenants = new HashMap<>();

  /// `ann` and `bob` are tenants with this one user. `default` has `admin`, whose role may read
  /// `wide`. `bare` has no users.
  @ParameterizedTest
  @CsvSource({
    // target, replaced, original, by an older command, result
    "bare, , , false, saved",
    "bare, bare, , false, []",
    "bare, ann, , false, [ann]",
    "bare, wide, , false, []",
    "bare, , ann, false, [ann]",
    "bare, , bare, false, []",
    "bare, , wide, false, []",
    "bare, , default, false, [admin]",
    "bare, bare, ann, false, []",
    "bare, bob, ann, false, --users=target",
    "bare, bob, bare, false, --users=target",
    "bare, , ann, true, []",
    "bare, bob, ann, true, [bob]",
    "default, default, , false, [admin]",
    "default, default, bare, false, --users=target",
    "default, default, ann, false, --users=target",
    "wide, wide, , false, saved",
    "wide-2, , wide, false, saved",
    "wide, wide, wide-2, false, --users=target",
    "wide, ann, , false, --users=saved",
    "wide-2, , ann, false, --users=saved",
    "wide, ann, , true, --users=saved",
    "wide-2, , ann, true, saved",
  })
  void nobody_gains_access(
      String target,
      @Nullable String replaced,
      @Nullable String original,
      boolean guessed,
      String result) {
    var rules =
        new ProtectionRules(
            target,
            keyspace(target),
            replaced == null ? null : keyspace(replaced),
            original == null ? null : keyspace(original),
            guessed);
    // A restore reads only the users of these keyspaces.
    tenants.keySet().retainAll(rules.models().toList());
    if (result.startsWith("--")) {
      assertThatThrownBy(() -> rules.choose(users("admin"), tenants)).hasMessageContaining(result);
    } else {
      var guard = rules.choose(users("admin"), tenants);
      assertThat(
              guard == null
                  ? "saved"
                  : guard.users().users().stream().map(AuthUser::name).toList().toString())
          .isEqualTo(result);
    }
  }

  /// Without users in `default`, a closed keyspace would admit everybody.
  @Test
  void without_authentication_of_the_cluster_a_copy_of_a_tenant_keeps_its_users_or_is_refused() {
    var named = new ProtectionRules("bare", keyspace("bare"), null, keyspace("ann"), false);
    assertThat(named.choose(AuthCopy.NONE, tenants))
        .isEqualTo(new ProtectionRules.Guard("ann", users("ann").withoutSharded()));
    var guessed = new ProtectionRules("bare", keyspace("bare"), null, keyspace("ann"), true);
    assertThatThrownBy(() -> guessed.choose(AuthCopy.NONE, tenants))
        .hasMessageContaining("may be a copy of the protected keyspace ann");
  }

  private KeyspaceDescriptor keyspace(String name) {
    var keyspace =
        new KeyspaceDescriptor(
            name.equals("default") ? 1 : 2,
            name,
            name.startsWith("wide")
                ? KeyspaceDescriptor.Kind.SHARDED
                : KeyspaceDescriptor.Kind.ETCD,
            KeyspaceDescriptor.Partitioning.WHOLE,
            KeyspaceSettings.DEFAULT,
            false,
            false,
            false);
    if (name.matches("ann|bob")) {
      tenants.put(keyspace, users(name));
    }
    return keyspace;
  }

  private static AuthCopy users(String name) {
    var role =
        AuthRole.unsharded("r", List.of())
            .grant("wide", new RolePermission(RolePermission.READ, Span.of(Bytes.of("k"))));
    return AuthCopy.withoutDeletions(
        true,
        2,
        List.of(AuthUser.withoutLogins(name, PasswordHash.NONE, true, List.of("r"), 2)),
        List.of(role));
  }

  /// A user is a name and a password. Users of different owners may both lack a password.
  @ParameterizedTest
  @CsvSource({
    // present users, saved users, saved protection, refused
    "ann=1 bob=2, ann=1, users, false",
    "ann=2, ann=1, users, true",
    "ann=none, ann=none bob=1, users, false",
    "ann=none bob=none, ann=none, users, true",
    "ann=external bob=external, ann=external, users, true",
    "ann=none, ann=none bob=1, none, true",
    "ann=2, ann=1, none, true",
  })
  void a_namesake_gets_protected_data_only_if_it_has_the_same_owner(
      String present, String saved, String protection, boolean refused) {
    var rules = new ProtectionRules("ann", keyspace("bare"), keyspace("ann"), null, false);
    var guard = new ProtectionRules.Guard("ann", withPasswords(true, present));
    Runnable check =
        () ->
            rules.requireOwner(
                keyspace("ann"), guard, withPasswords(protection.equals("users"), saved));
    if (refused) {
      assertThatThrownBy(check::run).hasMessageContaining("may have another owner");
    } else {
      check.run();
    }
  }

  private static AuthCopy withPasswords(boolean enabled, String users) {
    var special = Map.of("none", PasswordHash.NONE, "external", PasswordHash.EXTERNAL);
    var all =
        Stream.of(users.split(" ", -1))
            .map(each -> each.split("=", -1))
            .map(each ->
                AuthUser.withoutLogins(
                    each[0],
                    special.getOrDefault(each[1], new PasswordHash(Bytes.of(each[1]))),
                    false,
                    List.of(),
                    2));
    return AuthCopy.withoutDeletions(enabled, 2, all.toList(), List.of());
  }

  @Test
  void a_tenant_may_take_a_copy_of_default_that_has_its_users() {
    var rules =
        new ProtectionRules("ann", keyspace("bare"), keyspace("ann"), keyspace("default"), false);
    assertThat(rules.choose(users("ann"), tenants))
        .isEqualTo(new ProtectionRules.Guard("ann", users("ann")));
  }
}
