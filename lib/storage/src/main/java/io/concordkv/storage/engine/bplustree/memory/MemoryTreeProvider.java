package io.concordkv.storage.engine.bplustree.memory;

import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.MemoryProvider;
import java.util.function.Function;

/// The engine `bplustree-memory`.
public final class MemoryTreeProvider extends MemoryProvider {
  private static final Setting ORDER =
      Setting.number("order", 3, 1000, 100, "the maximum number of pairs or children of a page");

  public MemoryTreeProvider() {
    super("bplustree-memory", ORDER);
  }

  /// Creates trees of this order.
  public static Function<Epochs, MemoryContent> trees(int order) {
    return epochs -> new MemoryTree(epochs, order);
  }

  @Override
  protected Function<Epochs, MemoryContent> contents(Settings settings) {
    return trees(settings.intOf(ORDER));
  }
}
