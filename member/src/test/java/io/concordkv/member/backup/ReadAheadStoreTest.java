package io.concordkv.member.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReadAheadStoreTest {
  private static final List<String> NAMES = List.of("a", "b", "missing", "failing");

  private final AtomicInteger reads = new AtomicInteger();

  /// Completes no read before one has started for each name.
  private final class GatedStore implements ObjectStore {
    private final CountDownLatch started = new CountDownLatch(NAMES.size());

    @Override
    public @Nullable Bytes get(String name, long offset, int length) {
      reads.incrementAndGet();
      started.countDown();
      try {
        assertThat(started.await(1, TimeUnit.MINUTES)).isTrue();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
      if (name.equals("failing")) {
        throw BackupException.refused("no access");
      }
      return name.equals("missing") ? null : Bytes.of(name);
    }

    @Override
    public void put(String name, Bytes content) {}

    @Override
    public List<String> list(String folder) {
      return NAMES;
    }

    @Override
    public void delete(String name) {}

    @Override
    public String location() {
      return "gated";
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 10", "300, 9", "1000, 8"})
  void announced_objects_are_read_in_parallel_and_only_they_are_cached(
      int cacheBytes, int expected) {
    var store = new ReadAheadStore(new GatedStore(), cacheBytes, () -> {});
    for (int pass = 0; pass < 2; pass++) {
      store.readAhead(NAMES);
      for (var name : List.of("a", "b", "WRITER")) {
        assertThat(store.get(name, 0, BlockSeal.MAX_BYTES)).isEqualTo(Bytes.of(name));
      }
      assertThat(store.get("missing", 0, BlockSeal.MAX_BYTES)).isNull();
      assertThatThrownBy(() -> store.get("failing", 0, BlockSeal.MAX_BYTES))
          .isInstanceOf(BackupException.class);
    }
    assertThat(reads).hasValue(expected);
  }

  @Test
  void tasks_read_in_parallel_and_pass_their_failure_on() {
    var store = new ReadAheadStore(new GatedStore(), 0, () -> {});
    var tasks =
        NAMES.stream().<Supplier<Boolean>>map(name -> () -> store.get(name, 0, 1) != null).toList();
    assertThatThrownBy(() -> store.readAll(tasks)).isInstanceOf(BackupException.class);
    assertThat(store.readAll(tasks.subList(0, 3))).containsExactly(true, true, false);
  }
}
