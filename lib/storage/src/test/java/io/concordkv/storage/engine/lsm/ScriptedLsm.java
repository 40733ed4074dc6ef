package io.concordkv.storage.engine.lsm;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.ScriptedEngine;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import java.util.List;

/// A random sequence of writes, flushes, replacements and ingestions with tiny tables.
class ScriptedLsm extends ScriptedEngine {
  static final String PREPARED = "prepared";

  private final LsmOptions options;

  ScriptedLsm(long seed, int batches, LsmOptions options) {
    super(seed, batches);
    this.options = options;
  }

  @Override
  protected Engine open(Env env, boolean again) {
    env.files().createDirectories(PREPARED);
    return LsmEngine.open(env, DIRECTORY, again ? TinyOptions.COMPRESSED : options);
  }

  @Override
  protected void write(Engine engine, int i) {
    if (i % 20 == 0) {
      replace(engine);
    } else if (i % 9 == 0) {
      take(engine);
    } else {
      change(engine);
    }
  }

  @Override
  protected void afterBatch(Engine engine, int i) {
    if (i % 5 == 0) {
      engine.flush();
    }
    if (i % 15 == 0) {
      engine.sync();
    }
  }

  @Override
  protected void validate(Engine engine) {}

  private void change(Engine engine) {
    var content = contentAt(mark());
    var batch = new WriteBatch().mark(mark() + 1);
    for (int i = 0; i < 8; i++) {
      var key = Bytes.of("key-" + gen.below(60));
      if (gen.oneIn(12)) {
        var range = new KeyRange(key, Bytes.of("key-" + gen.below(60)));
        batch.deleteRange(range);
        content.keySet().removeIf(range::contains);
      } else if (gen.oneIn(4)) {
        batch.delete(key);
        content.remove(key);
      } else {
        var value = Bytes.of("value-" + mark() + "-" + i);
        batch.put(key, value);
        content.put(key, value);
      }
    }
    next(content);
    engine.write(batch);
  }

  private void take(Engine engine) {
    var content = contentAt(mark());
    var path = PREPARED + "/" + mark();
    try (var builder = TableBuilder.create(env().files(), path, mark())) {
      for (int i = 20; i < 40; i += gen.between(1, 4)) {
        var key = Bytes.of("key-" + i);
        var value = Bytes.of("taken-" + mark());
        builder.put(key, value);
        content.put(key, value);
      }
      builder.finish();
    }
    var lsm = (LsmEngine) engine;
    var intake = lsm.intake(env().files(), List.of(path));
    while (!intake.step()) {
      // Each call does one step.
    }
    long number = next(content);
    await(done -> lsm.take(intake, number, done));
  }
}
