package io.concordkv.node.etcdfile;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BoltBucketTest {
  private record KeyRow(Bytes key) implements BoltBucket.Row {
    @Override
    public int valueBytes() {
      return 0;
    }

    @Override
    public Bytes value() {
      return Bytes.EMPTY;
    }
  }

  /// A leaf has two of these keys, and a branch three. So 60 rows need four levels of branches.
  private static KeyRow row(int number) {
    return new KeyRow(Bytes.of("%05d".formatted(number) + "k".repeat(30_000)));
  }

  /// bbolt ends the process if it rebalances the only child of a branch.
  @Test
  void every_branch_of_every_level_has_at_least_two_children() {
    for (int rows = 0; rows <= 60; rows++) {
      var bucket = BoltBucket.of(IntStream.range(0, rows).mapToObj(BoltBucketTest::row).toList());
      bucket.layOut(4);
      var children = new ArrayList<Integer>();
      int pages = 0;
      for (var bytes = bucket.next(); bytes != null; bytes = bucket.next()) {
        var page = bytes.toByteBuffer().slice().order(ByteOrder.LITTLE_ENDIAN);
        pages++;
        if (page.getShort(8) == BoltPage.BRANCH) {
          children.add((int) page.getShort(10));
        }
      }
      assertThat(children).as("%d rows", rows).allMatch(count -> count >= 2);
      assertThat(children.stream().mapToInt(count -> count).sum()).isEqualTo(pages - 1);
    }
  }

  /// Java sorts these two names the other way round.
  @Test
  void rows_are_in_the_order_of_their_bytes() {
    var bucket = BoltBucket.of(List.of(new KeyRow(Bytes.of("😀")), new KeyRow(Bytes.of("ｚ"))));
    bucket.layOut(4);

    assertThat(Objects.requireNonNull(bucket.next()).toUtf8()).contains("ｚ😀");
  }
}
