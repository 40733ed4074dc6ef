package io.concordkv.storage.engine.jsonfile;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.Replacement;
import io.concordkv.storage.engine.memory.MemoryEngine;
import org.jspecify.annotations.Nullable;

/// Pairs that are collected beside the current ones and written when the replacement is installed.
/// Pairs beyond the maximum file size are refused like a write.
final class JsonReplacement implements Replacement {
  private final JsonEngine engine;
  private final MemoryEngine content;

  /// The last added key, or null before the first one.
  private @Nullable Bytes last;

  /// The size of the added pairs as JSON.
  private long bytes;

  /// Whether all pairs have been added.
  private boolean sealed;

  /// Whether the content was installed or abandoned.
  private boolean over;

  JsonReplacement(JsonEngine engine) {
    this.engine = engine;
    content = engine.newContent();
  }

  @Override
  public void add(Bytes key, Bytes value) {
    Check.that(!sealed && !over, "the replacement is sealed: it takes no more pairs");
    Check.that(last == null || last.compareTo(key) < 0, "the keys of a replacement ascend");
    last = key;
    bytes += JsonWriter.size(key, value);
    engine.refuseIfTooLarge(bytes);
    content.put(key, value);
  }

  @Override
  public void seal() {
    sealed = true;
  }

  @Override
  public void abandon() {
    over = true;
  }

  long bytes() {
    return bytes;
  }

  MemoryEngine take() {
    Check.that(sealed && !over, "only a sealed replacement can be installed, and only once");
    over = true;
    return content;
  }
}
