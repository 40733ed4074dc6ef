package io.concordkv.series;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.series.points.SeriesPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class GroupScanTest {
  /// A page has 512 keys. Each third number is in use, so groups continue on the next page.
  @ParameterizedTest
  @ValueSource(ints = {511, 512, 513, 1100})
  void a_group_has_its_series_of_all_pages(int series) {
    var store = new MemorySeriesStore();
    var partition = SeriesPartition.all(1).getFirst();
    var expected = new TreeMap<Long, Integer>();
    for (long number = 10; number < 10 + 3L * series; number += 3) {
      var _ =
          store.commit(
              SeriesStore.guarded(
                  List.of(SeriesStore.put(partition.numbered(number), Bytes.EMPTY))));
      expected.merge(SeriesPartition.group(number), SeriesPartition.bit(number), Integer::sum);
    }

    var found = new ArrayList<Map.Entry<Long, Integer>>();
    for (var scan = new GroupScan(store, partition); scan.nextGroup(); ) {
      found.add(Map.entry(scan.group(), scan.members()));
    }

    assertThat(found).isEqualTo(List.copyOf(expected.entrySet()));
  }
}
