package io.concordkv.node.auth;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Simulation;
import java.util.HashMap;
import java.util.List;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// The explanation of access agrees with a plain list of grants, and so does its enforcement.
final class AccessReportProperty {
  private static final List<String> ROLES = List.of("a", "b");
  private static final List<Span> SPANS =
      List.of(Span.of(Bytes.of("k")), Span.of(Bytes.of("l")), Span.of(Bytes.of("m")));

  @Test
  void a_report_names_exactly_the_roles_that_give_access() {
    Gen.check(
        20,
        gen -> {
          var auth = new AuthStore(new UserSessions(new Simulation(1).env("n").clock()));
          Consumer<AuthChange> apply =
              change -> {
                var _ = auth.apply(change, Principal.CLUSTER, 1, new WriteBatch());
              };
          if (gen.flag()) {
            apply.accept(new AuthChange.ResetRoot(PasswordHash.NONE));
          }
          apply.accept(new AuthChange.AddUser("ann", PasswordHash.NONE, true));
          ROLES.forEach(role -> apply.accept(new AuthChange.AddRole(role)));
          var held = new TreeSet<String>();
          var types = new HashMap<List<Object>, Integer>();
          for (int step = 0; step < 30; step++) {
            var role = gen.oneOf(ROLES);
            var span = gen.oneOf(SPANS);
            if (gen.flag()) {
              int type = gen.below(4);
              types.put(List.of(role, span), type);
              apply.accept(new AuthChange.GrantPermission(role, new RolePermission(type, span)));
            } else {
              var toggled = gen.oneIn(5) ? AuthRole.ROOT : role;
              boolean grants = !held.remove(toggled);
              if (grants) {
                held.add(toggled);
              }
              apply.accept(
                  grants
                      ? new AuthChange.GrantRole("ann", toggled)
                      : new AuthChange.RevokeRole("ann", toggled));
            }
            var report = AccessReport.of(auth, requireNonNull(auth.user("ann")), span);
            for (int type : List.of(RolePermission.READ, RolePermission.WRITE)) {
              var giving =
                  held.stream()
                      .filter(each ->
                          each.equals(AuthRole.ROOT)
                              || List.of(type, RolePermission.READ_WRITE)
                                  .contains(types.getOrDefault(List.of(each, span), -1)))
                      .toList();
              var verdict = type == RolePermission.READ ? report.read() : report.write();
              assertThat(verdict.grants())
                  .map(AccessReport.Grant::role)
                  .containsExactlyInAnyOrderElementsOf(giving);
              assertThat(verdict.permitted()).isEqualTo(!giving.isEmpty());
              assertThat(verdict.missing().isEmpty()).isEqualTo(!giving.isEmpty());
            }
          }
        });
  }
}
