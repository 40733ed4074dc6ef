package io.concordkv.storage.engine.skiplist;

import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.MemoryProvider;
import java.util.function.Function;

/// The engine `skiplist`.
public final class SkipListProvider extends MemoryProvider {
  public SkipListProvider() {
    super("skiplist");
  }

  @Override
  protected Function<Epochs, MemoryContent> contents(Settings settings) {
    return SkipListContent::new;
  }
}
