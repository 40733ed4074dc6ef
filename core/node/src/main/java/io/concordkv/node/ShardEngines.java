package io.concordkv.node;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.storage.engine.lsm.LsmDirectory;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.level.TableCaches;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import java.util.function.Supplier;

/// Opens the engine of a shard's state. On the loop.
///
/// @param stored opens the present state, or fails with a [CorruptionError]
/// @param empty opens the engine after a damaged state was discarded
record ShardEngines(Supplier<LsmEngine> stored, Supplier<LsmEngine> empty) {
  /// For the default shard, whose caches the others share.
  static ShardEngines ofDefault(Env env, ShardSite site, LsmOptions options) {
    Supplier<LsmEngine> open = () -> LsmDirectory.open(env, site.state(), options);
    return new ShardEngines(open, open);
  }

  /// Does the part of opening that blocks. On a worker.
  ///
  /// @param fresh whether the replica has no log, so that any state is a leftover
  /// @param mayRenew whether other members can replace a damaged state
  static ShardEngines prepare(
      Env env,
      ShardSite site,
      LsmOptions options,
      TableCaches caches,
      boolean fresh,
      boolean mayRenew) {
    // Cached blocks of the damaged state must not serve the next one.
    Supplier<LsmEngine> empty =
        () -> LsmDirectory.prepare(env, site.state(), options, caches.share()).get();
    if (fresh) {
      LsmDirectory.discard(env.files(), site.state());
    }
    try {
      return new ShardEngines(LsmDirectory.prepare(env, site.state(), options, caches), empty);
    } catch (CorruptionError damaged) {
      if (!mayRenew) {
        throw damaged;
      }
      return new ShardEngines(
          () -> {
            throw damaged;
          },
          empty);
    }
  }
}
