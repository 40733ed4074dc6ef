package io.concordkv.sim.crash;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Allowed states of one thread's keys after a crash. They follow from the acknowledged operations
/// and the durability setting.
final class AllowedKeyStates {
  private final CrashRunOptions setup;
  private final int thread;

  /// Keys of the thread after its first `least` operations, which must all be in the store.
  private final TreeMap<Bytes, Bytes> pairs = new TreeMap<>();

  private long least;

  /// Number of the last operation that may be in the store.
  private long most;

  private long acknowledged;

  AllowedKeyStates(CrashRunOptions setup, int thread) {
    this.setup = setup;
    this.thread = thread;
  }

  /// Returns the number of operations that are in the store.
  long deeds() {
    return least;
  }

  /// Starts the next series of operations. From this point, its first operation may be in the
  /// store.
  void begins() {
    acknowledged = least;
    most = least + 1;
  }

  /// Records the acknowledgement of operation `number`. The next operation may already be in
  /// progress.
  void done(long number, WriterOperation.Kind kind) {
    if (number != acknowledged + 1) {
      throw new CrashFailure("thread %d did %d behind %d".formatted(thread, number, acknowledged));
    }
    acknowledged = number;
    most = number + 1;
    if (setup.acknowledgesDurable() || kind == WriterOperation.Kind.FLUSH) {
      keep(number);
    }
  }

  private void keep(long number) {
    while (least < number) {
      least++;
      WriterOperation.of(setup.seed(), thread, least).apply(thread, pairs);
    }
  }

  /// Compares the content of the store with the allowed states. The matching state is the start of
  /// the next series.
  void found(SortedMap<Bytes, Bytes> there) {
    long from = least;
    while (!pairs.equals(there)) {
      if (least >= most) {
        throw new CrashFailure(difference(there, from));
      }
      keep(least + 1);
    }
  }

  /// Describes a value by the number of the operation that wrote it.
  private static String told(@Nullable Bytes value) {
    return value == null
        ? "nothing"
        : value.length() < 8
            ? value.toString()
            : "that of deed " + new ByteReader(value).u64() + " (" + value.length() + " bytes)";
  }

  /// Lists the differences to the newest allowed state, which the model has reached at this point.
  private String difference(SortedMap<Bytes, Bytes> there, long from) {
    var keys = new StringBuilder();
    var all = new TreeMap<>(pairs);
    all.putAll(there);
    for (var key : all.keySet()) {
      var here = pairs.get(key);
      var other = there.get(key);
      if (here == null || !here.equals(other)) {
        keys.append("\n  ").append(key).append(": expected ").append(told(here));
        keys.append(", found ").append(told(other));
      }
    }
    return "thread %d has nothing that its deeds %d to %d leave. After the last of them it would be:%s"
        .formatted(thread, from, most, keys);
  }
}
