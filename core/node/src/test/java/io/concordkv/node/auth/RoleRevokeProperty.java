package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// As in etcd, a role can have several permissions on one span. A revoke must remove them all.
final class RoleRevokeProperty {
  private static final List<Span> SPANS = List.of(span("a", "b"), span("a", "c"), span("b", "c"));

  private static Span span(String key, String end) {
    return new Span(Bytes.of(key), Bytes.of(end));
  }

  @ParameterizedTest
  @ValueSource(strings = {AuthRole.OWN_KEYSPACE, "orders"})
  void a_revoke_removes_each_permission_on_its_span_and_no_other(String keyspace) {
    var random = new Random(1);
    int repeated = 0;
    for (int run = 0; run < 200; run++) {
      var role = AuthRole.unsharded("app", List.of());
      for (int grants = random.nextInt(6); grants > 0; grants--) {
        var span = SPANS.get(random.nextInt(SPANS.size()));
        role = role.grant(keyspace, new RolePermission(random.nextInt(3), span));
      }
      var before = role.permissionsIn(keyspace);
      for (var span : SPANS) {
        var others = before.stream().filter(each -> !each.span().equals(span)).toList();
        repeated += before.size() - others.size() > 1 ? 1 : 0;

        assertThat(role.revoke(keyspace, span).permissionsIn(keyspace)).isEqualTo(others);
      }
    }
    assertThat(repeated).as("roles with several permissions on one span").isPositive();
  }
}
