package io.concordkv.storage.engine.lsm;

import io.concordkv.storage.engine.FaultContract;
import io.concordkv.storage.engine.ScriptedEngine;

/// Uses value files, so that every kind of file is written and read.
final class LsmFaultTest extends FaultContract {
  @Override
  protected ScriptedEngine run(long seed) {
    return new ScriptedLsm(seed, 60, TinyOptions.SEPARATED);
  }
}
