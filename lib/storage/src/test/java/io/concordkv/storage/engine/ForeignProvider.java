package io.concordkv.storage.engine;

import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.MemoryProvider;
import java.util.function.Function;

/// An engine from another jar, registered by the service file of the tests.
public final class ForeignProvider extends MemoryProvider {
  public ForeignProvider() {
    super("foreign", Setting.number("limit", 1, 10, 5, "says nothing"));
  }

  @Override
  protected Function<Epochs, MemoryContent> contents(Settings settings) {
    return TreeMapContent::new;
  }
}
