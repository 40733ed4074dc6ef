package io.concordkv.sim.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class TransferGeneratorTest {
  private static final List<Long> SHARDS = List.of(2L, 3L, 5L, 8L);

  @Test
  void transfers_keep_the_sum_and_use_one_to_all_shards() {
    var transfers = new TransferGenerator(new SplittableRandom(1));
    var counts = new TreeSet<Long>();
    for (int i = 0; i < 200; i++) {
      var transfer = transfers.transfer(SHARDS);

      assertThat(transfer.values().stream().mapToLong(Long::longValue).sum()).isZero();
      assertThat(transfer).hasSizeGreaterThan(1);
      counts.add(transfer.keySet().stream().map(ShardKey::shard).distinct().count());
    }
    assertThat(counts).containsExactly(1L, 2L, 3L, 4L);
  }

  @Test
  void one_shard_is_enough() {
    var transfers = new TransferGenerator(new SplittableRandom(1));
    for (int i = 0; i < 50; i++) {
      assertThat(transfers.transfer(List.of(7L))).hasSize(2);
      assertThat(transfers.read(List.of(7L))).hasSize(1);
    }
  }

  @Test
  void a_balance_is_stored_with_its_writer() {
    assertThat(AccountBalance.parse(new AccountBalance(-17, 4).encode()))
        .isEqualTo(new AccountBalance(-17, 4));
  }
}
