package io.concordkv.sim.crash;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// One operation of a writer thread. It depends only on the seed, the thread and the operation
/// number. So the number of completed operations determines the expected content of the thread's
/// keys.
///
/// Each thread has its own keys. Each transaction also increments a counter of its thread and a
/// total shared by all threads.
///
/// @param batch all changes to the keys of the thread
record WriterOperation(Kind kind, WriteBatch batch) {
  static final Bytes TOTAL = Bytes.of("total");

  private static final int KEYS = 60;
  private static final int LARGE_BYTES = 30_000;

  enum Kind {
    /// A batch with a single change.
    SINGLE,
    BATCH,
    TRANSACTION,
    /// Makes all earlier operations durable, whatever durability is configured.
    FLUSH
  }

  /// @param number number of the operation, counted from 1
  static WriterOperation of(long seed, int thread, long number) {
    var gen = new Gen((seed * 31 + thread) * 1_000_003 + number);
    var kind = Kind.values()[gen.weighted(50, 20, 20, 2)];
    var batch = new WriteBatch();
    int changes = kind == Kind.SINGLE ? 1 : kind == Kind.FLUSH ? 0 : gen.between(1, 8);
    for (int i = 0; i < changes; i++) {
      change(batch, gen, thread, number);
    }
    return new WriterOperation(kind, batch);
  }

  private static void change(WriteBatch batch, Gen gen, int thread, long number) {
    switch (gen.weighted(70, 20, 4)) {
      case 0 -> batch.put(key(thread, gen.below(KEYS)), value(gen, number));
      case 1 -> batch.delete(key(thread, gen.below(KEYS)));
      default -> {
        int from = gen.below(KEYS);
        batch.deleteRange(
            new KeyRange(key(thread, from), key(thread, gen.between(from + 1, KEYS))));
      }
    }
  }

  /// Creates a value that no other operation of the thread writes.
  private static Bytes value(Gen gen, long number) {
    int length = gen.oneIn(50) ? gen.below(LARGE_BYTES) : gen.below(300);
    var out = new ByteWriter().u64(number);
    var word = gen.bytes(20);
    while (out.size() < length && word.length() > 0) {
      out.raw(word);
    }
    return out.finish();
  }

  static Bytes prefix(int thread) {
    return Bytes.of("t" + thread + "/");
  }

  private static Bytes key(int thread, int number) {
    return Bytes.of("t%d/%03d".formatted(thread, number));
  }

  /// Key of the transaction counter of a thread.
  static Bytes count(int thread) {
    return Bytes.of("t" + thread + "/transactions");
  }

  /// Decodes the value of a counter; 0 if the key is missing.
  static long number(@Nullable Bytes value) {
    return value == null ? 0 : Long.parseLong(value.toUtf8());
  }

  /// Applies the changes of this operation to `pairs`, the model of the thread's keys.
  void apply(int thread, SortedMap<Bytes, Bytes> pairs) {
    for (var change : batch.changes()) {
      switch (change) {
        case WriteBatch.Change.Put(var key, var value) -> pairs.put(key, value);
        case WriteBatch.Change.Delete(var key) -> pairs.remove(key);
        case WriteBatch.Change.DeleteRange(var range) -> pairs.keySet().removeIf(range::contains);
      }
    }
    if (kind == Kind.TRANSACTION) {
      pairs.put(count(thread), Bytes.of("" + (number(pairs.get(count(thread))) + 1)));
    }
  }
}
