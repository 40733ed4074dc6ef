package io.concordkv.node.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.node.api.Reply;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("heavy")
final class SpaceReclaimerTest {
  private static final int DATA_BYTES = 4_000_000;

  @ParameterizedTest
  @CsvSource({
    "10000, 1, false, false",
    "10000, 2, false, true",
    "10000, 2, true, false",
    "10000, 7, false, false",
    "1000000, 1, false, true",
    "1000000, 2, true, false",
    "1500, 2, false, false",
    "400, 1, false, true",
    "400, 2, true, false"
  })
  void purged_bytes_return_without_further_writes(
      int valueBytes, int oneIn, boolean overwrites, boolean inKeyspace) {
    var load = new LoadedNodes(1, LoadedNodes.SMALL);
    if (inKeyspace) {
      load.useKeyspace("other");
    }
    int keys = DATA_BYTES / valueBytes;
    load.put(IntStream.range(0, keys).map(i -> i * 7919 % keys), valueBytes);
    var some = IntStream.range(0, keys).filter(i -> i % oneIn == 0);
    if (overwrites) {
      load.put(some, 1);
    } else {
      load.delete(some);
    }
    load.shard("n0").stateMachine().flush();
    load.runSeconds(30);
    long before = load.diskBytes("n0", false);
    assertThat(load.shard("n0").status().liveBytes()).isGreaterThan(DATA_BYTES);

    load.compact(false);
    long purged = DATA_BYTES / oneIn;
    assertThat(load.shard("n0").status().liveBytes())
        .isBetween(DATA_BYTES - purged - valueBytes, DATA_BYTES - purged + 80L * keys + 4096);
    load.runSeconds(60);

    assertThat(before - load.diskBytes("n0", false)).isGreaterThan(purged * 9 / 10);
    assertThat(load.diskBytes("n0", true))
        .isLessThanOrEqualTo(2L * Math.max(LoadedNodes.SEGMENT_BYTES, 3 * valueBytes) + 8192);
    long applied = load.engine("n0").mark();
    load.runSeconds(60);
    assertThat(load.engine("n0").mark()).as("nothing more is proposed").isEqualTo(applied);
  }

  private static LoadedNodes halfDeleted(int members) {
    var load = new LoadedNodes(members, LoadedNodes.SMALL);
    load.put(IntStream.range(0, 400), 10_000);
    load.delete(IntStream.range(0, 200).map(i -> 2 * i));
    return load;
  }

  @Test
  void members_keep_equal_files_over_crashes_before_and_during_the_merges() {
    var load = halfDeleted(3);
    var members = List.of("n0", "n1", "n2");
    load.compact(true);
    members.forEach(load.nodes::kill);
    members.forEach(load.nodes::start);
    load.nodes.until("merges run", () -> load.nodes.simulation.marks().contains("lsm/reclaiming"));
    var leader = load.nodes.name(load.nodes.leader());
    load.nodes.kill(leader);
    load.nodes.start(leader);
    load.runSeconds(60);

    for (var member : members) {
      assertThat(load.diskBytes(member, false)).isLessThan(2_200_000);
      assertThat(load.engine(member).isDeterministic()).isTrue();
      assertThat(load.engine(member).layout()).isEqualTo(load.engine("n0").layout());
      assertThat(load.nodes.keys(load.nodes.one(member))).isEqualTo(200);
    }
  }

  @Test
  void a_follower_with_other_files_frees_its_space_too() {
    var load = new LoadedNodes(3, LoadedNodes.SMALL);
    var follower = load.nodes.name(load.nodes.follower());
    load.shard(follower).stateMachine().flushAlone();
    load.put(IntStream.range(0, 400), 10_000);
    load.delete(IntStream.range(0, 130).map(i -> 3 * i));
    load.compact(true);
    load.runSeconds(60);

    assertThat(load.engine(follower).isDeterministic()).isFalse();
    assertThat(load.diskBytes(follower, false)).isLessThan(2_830_000);
  }

  @Test
  void a_defragmentation_answers_when_the_space_is_back() {
    var load = halfDeleted(3);
    var follower = load.nodes.name(load.nodes.follower());
    load.compact(false);
    load.nodes.until(
        "it has the compaction",
        () -> load.shard(follower).stateMachine().store().compactRevision() > 0);
    var sizes = new ArrayList<Long>();

    load.shard(follower)
        .defragment(Reply.from(_ -> sizes.add(load.diskBytes(follower, false)), _ -> {}));
    load.nodes.until("it answers", () -> !sizes.isEmpty());

    assertThat(sizes.getFirst()).isLessThan(2_100_000);
  }

  /// Journals and staged items are trimmed in this way.
  @ParameterizedTest
  @CsvSource({"300", "20000"})
  void deleted_ranges_return_their_space(int valueBytes) {
    var load = new LoadedNodes(1, LoadedNodes.SMALL);
    var rows = new WriteBatch();
    for (int i = 0; i < DATA_BYTES / valueBytes; i++) {
      var value = new byte[valueBytes];
      load.random.nextBytes(value);
      rows.put(LoadedNodes.key(i), Bytes.wrap(value));
    }
    load.engine("n0").write(rows);
    load.put(IntStream.range(0, 100), 10_000);
    load.runSeconds(1);
    long before = load.diskBytes("n0", false);

    load.engine("n0").write(new WriteBatch().deleteRange(new KeyRange(LoadedNodes.key(1), null)));
    load.put(IntStream.of(0), 1);
    load.runSeconds(60);

    assertThat(before - load.diskBytes("n0", false)).isGreaterThan(DATA_BYTES * 9L / 10);
  }

  @ParameterizedTest
  @CsvSource({"300", "3000"})
  void the_cost_follows_the_purged_bytes_and_not_the_store(int keys) {
    var load = new LoadedNodes(1, LoadedNodes.SMALL);
    load.put(IntStream.range(0, keys), 10_000);
    load.delete(IntStream.range(0, 100).map(i -> 2 * i));
    load.shard("n0").stateMachine().flush();
    load.runSeconds(30);
    long written = load.writtenBytes();
    long before = load.diskBytes("n0", false);

    load.compact(true);
    load.runSeconds(60);

    assertThat(before - load.diskBytes("n0", false)).isGreaterThan(900_000);
    assertThat(load.writtenBytes() - written).isLessThan(2_000_000);
  }

  @Test
  void the_disk_stays_level_under_updates_and_compactions() {
    var load = new LoadedNodes(1, LoadedNodes.SMALL);
    int valueBytes = 20_000;
    long live = 2000L * valueBytes;
    load.put(IntStream.range(0, 2000), valueBytes);
    for (int second = 1; second <= 240; second++) {
      load.put(load.random.ints(15, 0, 2000), valueBytes);
      load.runSeconds(1);
      if (second % 20 == 0) {
        load.compact(false);
      }
      assertThat(load.diskBytes("n0", false)).isLessThan(live * 7 / 4);
    }
    assertThat(load.writtenBytes() - live).isLessThan(4L * 240 * 15 * valueBytes);
  }
}
