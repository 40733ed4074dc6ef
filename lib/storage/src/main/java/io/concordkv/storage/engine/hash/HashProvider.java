package io.concordkv.storage.engine.hash;

import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.MemoryProvider;
import java.util.function.Function;

/// The engine `hash`.
public final class HashProvider extends MemoryProvider {
  private static final Setting PAGE =
      Setting.number("page-slots", 8, 1 << 16, 512, "the number of slots at which a page splits");

  public HashProvider() {
    super("hash", PAGE);
  }

  @Override
  protected Function<Epochs, MemoryContent> contents(Settings settings) {
    int slots = settings.intOf(PAGE);
    return epochs -> new HashTable(epochs, slots);
  }
}
