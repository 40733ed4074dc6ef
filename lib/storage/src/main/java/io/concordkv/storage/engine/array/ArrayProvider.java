package io.concordkv.storage.engine.array;

import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.MemoryProvider;
import java.util.List;
import java.util.function.Function;

/// The engine `array`.
public final class ArrayProvider extends MemoryProvider {
  private static final Setting MODE =
      Setting.choice(
          "mode",
          List.of("append", "sorted"),
          "append: writes are fast and the next read sorts; sorted: every write does");

  public ArrayProvider() {
    super("array", MODE);
  }

  @Override
  protected Function<Epochs, MemoryContent> contents(Settings settings) {
    boolean appends = settings.of(MODE) == 0;
    return epochs -> new SortedArray(epochs, appends);
  }
}
