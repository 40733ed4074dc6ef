package io.concordkv.storage.engine.redblack;

import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.MemoryProvider;
import java.util.function.Function;

/// The engine `redblack`.
public final class RedBlackProvider extends MemoryProvider {
  public RedBlackProvider() {
    super("redblack");
  }

  @Override
  protected Function<Epochs, MemoryContent> contents(Settings settings) {
    return RedBlackTree::new;
  }
}
