package io.concordkv.storage.engine.memory;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.InvariantError;
import io.concordkv.storage.engine.Replacement;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A new content that is built beside the current one.
final class MemoryReplacement implements Replacement {
  final Epochs epochs = new Epochs();

  /// The new content, or null once it is installed or abandoned.
  private @Nullable MemoryContent content;

  /// The last added key, or null.
  private @Nullable Bytes last;

  /// Whether all keys are added.
  private boolean sealed;

  MemoryReplacement(Function<Epochs, MemoryContent> empty) {
    content = empty.apply(epochs);
  }

  @Override
  public void add(Bytes key, Bytes value) {
    Check.that(!sealed && content != null, "the replacement is sealed: it takes no more pairs");
    Check.that(last == null || last.compareTo(key) < 0, "the keys of a replacement ascend");
    last = key;
    if (content != null) {
      content.append(key, value);
    }
  }

  @Override
  public void seal() {
    sealed = true;
  }

  @Override
  public void abandon() {
    content = null;
  }

  /// Returns the content, which the engine owns afterwards.
  MemoryContent take() {
    var taken = content;
    if (taken == null || !sealed) {
      throw new InvariantError("only a sealed replacement can be installed, and only once");
    }
    content = null;
    return taken;
  }
}
