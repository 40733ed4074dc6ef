package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.Replacement;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A replacement in a new file beside the current one.
final class TreeReplacement implements Replacement {
  private final Supplier<TreeLoader> begin;
  private final BooleanSupplier stopped;

  /// The writer of the new file, or null before its first use.
  private @Nullable TreeLoader loader;

  /// The last added key, or null.
  private @Nullable Bytes last;

  /// Whether all keys are added.
  private boolean sealed;

  /// Whether the replacement is installed or abandoned.
  private boolean over;

  /// `stopped` tells whether the engine is closed; nothing may be written then.
  TreeReplacement(Supplier<TreeLoader> begin, BooleanSupplier stopped) {
    this.begin = begin;
    this.stopped = stopped;
  }

  @Override
  public void add(Bytes key, Bytes value) {
    Check.that(!sealed && !over, "the replacement is sealed: it takes no more pairs");
    Check.that(last == null || last.compareTo(key) < 0, "the keys of a replacement ascend");
    last = key;
    if (!stopped.getAsBoolean()) {
      loader().add(key, value);
    }
  }

  @Override
  public void seal() {
    Check.that(!sealed && !over, "a replacement is sealed once");
    sealed = true;
    if (!stopped.getAsBoolean()) {
      loader().seal();
    }
  }

  @Override
  public void abandon() {
    if (!over && loader != null && !stopped.getAsBoolean()) {
      loader.abandon();
    }
    over = true;
  }

  /// The loaded file; the caller owns it afterwards.
  TreeLoader take() {
    Check.that(sealed && !over, "only a sealed replacement can be installed, and only once");
    over = true;
    return loader();
  }

  private TreeLoader loader() {
    if (loader == null) {
      loader = begin.get();
    }
    return loader;
  }
}
