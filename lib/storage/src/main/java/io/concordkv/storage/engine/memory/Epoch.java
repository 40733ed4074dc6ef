package io.concordkv.storage.engine.memory;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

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

  /// The retired memory that this is the newest open epoch to block. Only the loop uses this field
  /// and the next two.
  long retiredBytes;

  /// The replaced objects that this is the newest open epoch to see; null if there are none.
  @Nullable List<Replaced> replaced;

  /// The size of `replaced`.
  long replacedBytes;

  /// @param born the number of the first epoch that can see the object
  record Replaced(long born, long bytes) {}

  Epoch(long number) {
    this.number = number;
  }

  public long number() {
    return number;
  }

  void hold(Replaced object) {
    if (replaced == null) {
      replaced = new ArrayList<>();
    }
    replaced.add(object);
    replacedBytes += object.bytes;
  }

  /// Passes the memory of this ended epoch to the next older one, as far as that needs it.
  void passTo(Epoch older) {
    older.retiredBytes += retiredBytes;
    if (replaced != null) {
      for (var object : replaced) {
        if (object.born <= older.number) {
          older.hold(object);
        }
      }
      replaced = null;
    }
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
