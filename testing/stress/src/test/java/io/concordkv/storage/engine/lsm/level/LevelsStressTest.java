package io.concordkv.storage.engine.lsm.level;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Check;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.stress.KeptEnv;
import io.concordkv.stress.Stress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class LevelsStressTest {
  private static final LsmOptions OPTIONS = LsmOptions.of(Map.of("block-cache-bytes", "0"));

  @Test
  void the_last_release_leaves_the_tables_to_the_loop() {
    Stress.modelCheck(
        () -> {
          var env = shared(new KeptEnv());
          var store =
              new TableStore(
                  env.files, "engine", OPTIONS, TableCaches.of(OPTIONS.cache()), FileIds.from(1));
          var levels = shared(Levels.of(List.of()));
          var live = shared(new LiveTables(env, store, levels));
          levels.retain();
          together(
              () -> live.releaseFromAnyThread(levels),
              () -> {
                live.releaseFromAnyThread(levels.retain());
                live.releaseFromAnyThread(levels);
              });
          Check.that(env.loop.runOne(), "the last release posts a task");
          Check.that(!env.loop.runOne(), "only the last release posts a task");
        },
        TableStore.class);
  }
}
