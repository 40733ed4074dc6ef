package io.concordkv.storage.engine.memory;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;

/// The lifetime of a frozen content. Its reader ends the epoch; the loop notices that at its next
/// write.
public final class Epoch {
  private static final VarHandle OVER;

  static {
    try {
      OVER = MethodHandles.lookup().findVarHandle(Epoch.class, "over", boolean.class);
    } catch (ReflectiveOperationException impossible) {
      throw new ExceptionInInitializerError(impossible);
    }
  }

  private final long number;

  @SuppressWarnings("unused") // through its handle
  private boolean over;

  Epoch(long number) {
    this.number = number;
  }

  public long number() {
    return number;
  }

  /// Written with release, since the reader may be another thread. When the loop sees it with
  /// acquire, all reads are complete and the memory can be reused.
  void end() {
    OVER.setRelease(this, true);
  }

  boolean isOver() {
    return (boolean) OVER.getAcquire(this);
  }
}
