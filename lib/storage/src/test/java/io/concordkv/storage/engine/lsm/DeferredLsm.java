package io.concordkv.storage.engine.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.Env;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.lsm.level.TableCaches;
import io.concordkv.storage.engine.lsm.options.LsmOptions;

/// A [ScriptedLsm] that writes nothing when it is opened. Each second opening is followed by a
/// power cut, which must not lose what the engine reported as durable.
final class DeferredLsm extends ScriptedLsm {
  private final LsmOptions options;

  DeferredLsm(long seed, int batches, LsmOptions options) {
    super(seed, batches, options);
    this.options = options;
  }

  @Override
  protected Engine open(Env env, boolean again) {
    env.files().createDirectories(PREPARED);
    boolean exists = env.files().exists(DIRECTORY);
    var engine = open(env);
    if (!exists || gen.oneIn(2)) {
      return engine;
    }
    long durable = engine.durableMark();
    var after = open(restartAfterPowerCut());
    assertThat(after.durableMark()).isEqualTo(durable);
    return after;
  }

  private Engine open(Env env) {
    var caches = TableCaches.of(options.cache());
    return new LsmEngine(
        env, options, LsmRecovery.deferred(env, DIRECTORY, options, caches, false));
  }
}
