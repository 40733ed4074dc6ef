package io.concordkv.storage.engine.bplustree;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.ScriptedEngine;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayDeque;

/// One run of writes, flushes, reclaims, replacements and views on a tree of tiny pages.
final class ScriptedTree extends ScriptedEngine {
  private static final int CHANGES = 8;

  private record Held(View view, long mark) {}

  private final ArrayDeque<Held> views = new ArrayDeque<>();

  ScriptedTree(long seed, int batches) {
    super(seed, batches);
  }

  @Override
  protected Engine open(Env env, boolean again) {
    return BPlusTreeEngine.open(env, DIRECTORY, again ? TinyTrees.SMALL : TinyTrees.NO_CACHE);
  }

  @Override
  protected void write(Engine engine, int i) {
    if (i % 25 == 0) {
      replace(engine);
    } else {
      change(engine);
    }
  }

  @Override
  protected void afterBatch(Engine engine, int i) {
    look(engine, i);
    if (i % 4 == 0) {
      engine.flush();
    }
    if (i % 15 == 0) {
      engine.sync();
    }
    if (i % 20 == 0) {
      engine.reclaim();
    }
  }

  @Override
  protected void validate(Engine engine) {
    ((BPlusTreeEngine) engine).validate();
  }

  /// Views of different ages keep their content and the pages that the tree no longer contains.
  private void look(Engine engine, int i) {
    if (i % 3 == 0) {
      views.addLast(new Held(engine.view(), mark()));
    }
    if (views.size() > 3) {
      var oldest = views.removeFirst();
      assertThat(content(oldest.view())).isEqualTo(contentAt(oldest.mark()));
      oldest.view().close();
    }
  }

  private void change(Engine engine) {
    var content = contentAt(mark());
    var batch = new WriteBatch().mark(mark() + 1);
    for (int i = 0; i < CHANGES; i++) {
      var key = Bytes.of("key-" + gen.below(60));
      if (gen.oneIn(4)) {
        batch.delete(key);
        content.remove(key);
      } else {
        var value = Bytes.of("value-" + mark() + "-" + i + ".".repeat(gen.oneIn(6) ? 300 : 0));
        batch.put(key, value);
        content.put(key, value);
      }
    }
    next(content);
    engine.write(batch);
  }
}
