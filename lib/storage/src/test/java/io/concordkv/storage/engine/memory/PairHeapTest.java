package io.concordkv.storage.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class PairHeapTest {
  private static final int KEYS = 5_000;
  private static final int PAIR_BYTES = 2 + 8 + 30;

  private final PairHeap heap = new PairHeap(new Epochs());
  private final long[] references = new long[KEYS];
  private final int[] versions = new int[KEYS];
  private int looked;

  @Test
  void dropped_pairs_are_reclaimed_gradually() {
    for (int i = 0; i < KEYS; i++) {
      references[i] = heap.add(key(i), value(i));
    }
    var random = new SplittableRandom(3);
    for (int i = 0; i < 20 * KEYS; i++) {
      int changed = random.nextInt(KEYS);
      versions[changed]++;
      long old = references[changed];
      references[changed] = heap.add(key(changed), value(changed));
      heap.drop(old);
      looked = 0;
      heap.tidy(this::move);
      assertThat(looked).isLessThanOrEqualTo(4);
      assertThat(heap.bytes()).isLessThan(2L * KEYS * PAIR_BYTES + 20_000);
    }
    for (int i = 0; i < KEYS; i++) {
      assertThat(PairHeap.key(heap.segments(), references[i])).isEqualTo(key(i));
      assertThat(PairHeap.value(heap.segments(), references[i])).isEqualTo(value(i));
    }
  }

  @Test
  void many_pairs_dropped_in_one_step_are_reclaimed_in_that_step() {
    for (int i = 0; i < KEYS; i++) {
      references[i] = heap.add(key(i), value(i));
    }
    for (int i = 0; i < KEYS; i++) {
      if (i % 8 != 0) {
        heap.drop(references[i]);
        references[i] = -1;
      }
    }
    heap.tidy(this::move);
    assertThat(heap.bytes()).isLessThan(KEYS * PAIR_BYTES / 2);
    for (int i = 0; i < KEYS; i += 8) {
      assertThat(PairHeap.value(heap.segments(), references[i])).isEqualTo(value(i));
    }
  }

  private void move(long reference, Bytes key, Bytes value) {
    looked++;
    int number = Integer.parseInt(key.toUtf8());
    assertThat(reference).as("one that counts").isEqualTo(references[number]);
    references[number] = heap.add(key, value);
    heap.drop(reference);
  }

  private static Bytes key(int number) {
    return Bytes.of("%08d".formatted(number));
  }

  private Bytes value(int number) {
    return Bytes.of("%030d".formatted(versions[number]));
  }
}
