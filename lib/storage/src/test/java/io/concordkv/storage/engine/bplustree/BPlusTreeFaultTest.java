package io.concordkv.storage.engine.bplustree;

import io.concordkv.storage.engine.FaultContract;
import io.concordkv.storage.engine.ScriptedEngine;

final class BPlusTreeFaultTest extends FaultContract {
  @Override
  protected ScriptedEngine run(long seed) {
    return new ScriptedTree(seed, 60);
  }
}
