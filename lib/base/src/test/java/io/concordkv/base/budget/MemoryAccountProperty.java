package io.concordkv.base.budget;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Reservations of two owners wait, grow, shrink and close in random orders. All sizes are
/// multiples of an eighth of the limit, so requests often need exactly the free bytes.
final class MemoryAccountProperty {
  private final MemoryBudget budget = MemoryBudget.ofHeap(64 << 20);
  private final List<MemoryAccount> accounts =
      List.of(budget.account(MemoryUse.ANSWERS, "a"), budget.account(MemoryUse.ANSWERS, "b"));

  /// In the order of their arrival.
  private final List<Call> calls = new ArrayList<>();

  private final Set<MemoryReservation.WaitResult> results =
      EnumSet.noneOf(MemoryReservation.WaitResult.class);

  private final class Call {
    final MemoryAccount account;
    final MemoryReservation memory;
    final long wantedBytes;
    long bytes;
    boolean waits;

    Call(MemoryAccount account, long wantedBytes) {
      this.account = account;
      this.wantedBytes = wantedBytes;
      memory = account.open();
    }

    boolean isFirst() {
      return calls.stream()
          .takeWhile(other -> !other.equals(this))
          .noneMatch(other -> other.waits && other.account.equals(account));
    }

    void await() {
      waits = true;
      memory.await(
          wantedBytes,
          wantedBytes,
          result -> {
            assertThat(waits).as("a wait ends once").isTrue();
            assertThat(isFirst() || result == MemoryReservation.WaitResult.CLOSED).isTrue();
            waits = false;
            results.add(result);
            bytes = result == MemoryReservation.WaitResult.GRANTED ? wantedBytes : 0;
          });
    }
  }

  @Test
  void no_reservation_waits_while_its_memory_is_free_and_all_bytes_are_counted() {
    var random = new SplittableRandom(1);
    long eighth = accounts.getFirst().limitBytes() / 8;
    for (int step = 0; step < 5000; step++) {
      if (calls.size() < random.nextInt(1, 9)) {
        start(accounts.get(random.nextInt(2)), eighth * random.nextInt(1, 10), random);
      } else {
        change(calls.get(random.nextInt(calls.size())), eighth, random);
      }
      for (var call : calls) {
        assertThat(call.memory.bytes()).isEqualTo(call.bytes);
        if (call.waits && call.isFirst()) {
          assertThat(call.account.freeBytes()).isLessThan(call.wantedBytes);
          assertThat(budget.usedBytes(MemoryUse.ANSWERS)).as("a release can follow").isPositive();
        }
      }
      assertThat(budget.usedBytes(MemoryUse.ANSWERS))
          .isEqualTo(calls.stream().mapToLong(call -> call.bytes).sum())
          .isLessThanOrEqualTo(budget.limitBytes(MemoryUse.ANSWERS));
    }
    assertThat(results).containsExactly(MemoryReservation.WaitResult.values());
  }

  private void start(MemoryAccount account, long bytes, SplittableRandom random) {
    var call = new Call(account, random.nextInt(5) == 0 ? Math.max(1, account.freeBytes()) : bytes);
    calls.add(call);
    boolean fits = call.isFirst() && call.wantedBytes <= account.freeBytes();
    if (random.nextBoolean()) {
      call.await();
    } else {
      assertThat(call.memory.tryAdd(call.wantedBytes)).isEqualTo(fits);
    }
    assertThat(call.memory.bytes()).isEqualTo(fits ? call.wantedBytes : 0);
    call.bytes = call.memory.bytes();
  }

  private void change(Call call, long bytes, SplittableRandom random) {
    int action = call.bytes == 0 ? 0 : random.nextInt(4);
    if (action < 2) {
      call.memory.close();
      calls.remove(call);
      assertThat(call.waits).isFalse();
      assertThat(call.memory.tryAdd(1)).isFalse();
    } else if (action == 2) {
      call.bytes = Math.max(0, call.bytes - bytes);
      call.memory.release(bytes);
    } else {
      boolean fits = bytes <= call.account.freeBytes();
      assertThat(call.memory.tryAdd(bytes)).isEqualTo(fits);
      call.bytes += fits ? bytes : 0;
    }
  }
}
