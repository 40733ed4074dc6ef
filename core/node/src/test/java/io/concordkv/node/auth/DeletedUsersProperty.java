package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Simulation;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/// A token from before a deletion stays invalid: beyond the limit, after a restart and in a copy.
final class DeletedUsersProperty {
  private static final int USERS = 6;
  private static final int TIMES = 12;

  @Test
  void no_deletion_is_forgotten() {
    Gen.check(100, DeletedUsersProperty::once);
  }

  private static Engine emptyEngine() {
    return Engines.installed().open(new Simulation(1).env("n"), "redblack", "data", Map.of());
  }

  private static void once(Gen gen) {
    int limit = gen.between(1, USERS);
    var engine = emptyEngine();
    var deleted = new DeletedUsers(limit);
    var model = new HashMap<String, Long>();
    for (int step = 0; step < 30; step++) {
      var user = "u" + gen.below(USERS);
      long millis = gen.below(TIMES);
      var batch = new WriteBatch();
      deleted.add(user, millis, batch);
      engine.write(batch);
      model.merge(user, millis, Math::max);
      if (gen.oneIn(3)) {
        var before = Map.copyOf(deleted.millis);
        engine = gen.flag() ? engine : copy(deleted);
        deleted.load(engine);
        assertThat(deleted.millis).isEqualTo(before);
      }
      compare(deleted, model, limit);
    }
  }

  private static Engine copy(DeletedUsers deleted) {
    var out = new ByteWriter();
    new AuthCopy(true, 2, List.of(), List.of(), deleted.millis).at(3).withoutSharded().encode(out);
    var batch = new WriteBatch();
    AuthCopy.decode(new ByteReader(out.finish())).write(batch);
    var engine = emptyEngine();
    engine.write(batch);
    return engine;
  }

  private static void compare(DeletedUsers deleted, Map<String, Long> model, int limit) {
    assertThat(deleted.size()).isLessThanOrEqualTo(limit + 1);
    // Only a deletion beyond the newest ones may count for other users.
    long ofAll =
        model.values().stream()
            .sorted(Comparator.reverseOrder())
            .skip(limit)
            .findFirst()
            .orElse(-1L);
    for (int number = 0; number <= USERS; number++) {
      var user = "u" + number;
      long own = model.getOrDefault(user, -1L);
      assertThat(deleted.wasDeletedSince(user, own)).isTrue();
      assertThat(deleted.wasDeletedSince(user, Math.max(own, ofAll) + 1)).isFalse();
    }
  }
}
