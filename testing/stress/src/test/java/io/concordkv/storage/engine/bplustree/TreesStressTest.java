package io.concordkv.storage.engine.bplustree;

import static io.concordkv.stress.Stress.shared;
import static io.concordkv.stress.Stress.together;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.memtable.Memtable;
import io.concordkv.storage.engine.memtable.MemtableLayout;
import io.concordkv.stress.KeptEnv;
import io.concordkv.stress.Stress;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
final class TreesStressTest {
  /// The cache is too small for a page, so that each read detects an overwritten page in the file.
  private static final BPlusTreeOptions OPTIONS =
      new BPlusTreeOptions(4096, 1, 1, 1000, 1 << 20, 1, 0, MemtableLayout.DEFAULT);

  /// Classes that read and write pages, and the record of writes since a checkpoint.
  private static final Class<?>[] WHOLE = {
    TreeCheckpoint.class, Memtable.class, TreeFile.class, TreeLoader.class
  };

  private static final Bytes KEY = Bytes.of("key");

  private static void checkpoint(BPlusTreeEngine engine, String value) {
    engine.put(KEY, Bytes.of(value));
    engine.sync();
  }

  @Test
  void a_view_keeps_pages_that_checkpoints_free() {
    Stress.modelCheck(
        () -> {
          var env = shared(new KeptEnv());
          var engine = BPlusTreeEngine.open(env, "engine", OPTIONS);
          checkpoint(engine, "old");
          long live = engine.sizes().live();
          var view = shared(engine.view());
          together(
              () -> {
                checkpoint(engine, "new");
                env.loop.runAll();
                checkpoint(engine, "newest");
              },
              () -> {
                Check.that(Bytes.of("old").equals(view.get(KEY)), "a view shows its own version");
                view.close();
              });
          env.loop.runAll();
          Check.that(engine.sizes().live() == live, "no page is kept without a reader");
        },
        WHOLE);
  }
}
