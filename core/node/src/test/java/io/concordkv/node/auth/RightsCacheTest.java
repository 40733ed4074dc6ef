package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import java.util.HashMap;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class RightsCacheTest {
  private static final int PERMISSIONS = 1000;

  private static RolePermission reading(String key) {
    return new RolePermission(RolePermission.READ, Span.of(Bytes.of(key)));
  }

  /// Each user has a role of its own, and one that all share.
  @Test
  void a_full_cache_starts_again_and_each_user_keeps_its_own_rights() {
    var roles = new HashMap<String, AuthRole>();
    var shared = IntStream.range(0, PERMISSIONS).mapToObj(i -> reading("shared" + i)).toList();
    roles.put("shared", AuthRole.unsharded("shared", shared));
    var cache = new RightsCache(roles);
    long most = 0;
    for (int step = 0; step < 80; step++) {
      var name = "u" + step % 40;
      roles.put(name, AuthRole.unsharded(name, List.of(reading(name))));
      var user = AuthUser.withoutLogins(name, PasswordHash.NONE, false, List.of("shared", name), 1);
      var rights = cache.of(user, "", 0);
      assertThat(
              Stream.of("shared7", name, "u" + (step + 1) % 40)
                  .map(key -> rights.read(Span.of(Bytes.of(key)))))
          .containsExactly(true, true, false);
      most = Math.max(most, cache.items());
    }
    assertThat(most).isBetween(1L << 15, (1L << 15) + PERMISSIONS + 1);
  }
}
