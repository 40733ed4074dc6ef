package io.concordkv.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Kind;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandKind;
import io.concordkv.testkit.DecoderFuzzer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

final class ShardMapTest {
  private static final List<Long> NODES = List.of(7L, 8L, 9L);

  private static ShardMap with(ShardMap map, String... names) {
    var next = map;
    for (var name : names) {
      next = next.with(next.create(name, KeyspaceSettings.DEFAULT, NODES));
    }
    return next;
  }

  private static KeyspaceDescriptor keyspace(ShardMap map, String name) {
    return Objects.requireNonNull(map.keyspace(name));
  }

  private static void refused(ErrorCode why, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            ConcordException.class, refusal -> assertThat(refusal.code()).isEqualTo(why));
  }

  private static String hex(Bytes bytes) {
    return HexFormat.of().formatHex(bytes.toArray());
  }

  @Test
  void the_default_keyspace_exists_without_rows() {
    assertThat(ShardMap.EMPTY.version()).isZero();
    assertThat(ShardMap.EMPTY.keyspace("default")).isEqualTo(KeyspaceDescriptor.DEFAULT);
    assertThat(ShardMap.EMPTY.shardsOf(1))
        .extracting(ShardDescriptor::id)
        .containsExactly(ShardMap.DEFAULT_SHARD);
    refused(
        ErrorCode.DEFAULT_KEYSPACE, () -> ShardMap.EMPTY.drop(keyspace(ShardMap.EMPTY, "default")));
  }

  @Test
  void ids_of_dropped_keyspaces_and_shards_are_never_used_again() {
    var map = with(ShardMap.EMPTY, "a", "b");
    var dropped = map.with(map.drop(keyspace(map, "b")));
    assertThat(dropped.wasDropped(3)).isTrue();
    assertThat(dropped.wasDropped(2)).isFalse();
    assertThat(dropped.wasDropped(4)).isFalse();

    var again = with(dropped, "b");
    assertThat(keyspace(again, "b").id()).isEqualTo(4);
    assertThat(again.shardsOf(4)).extracting(ShardDescriptor::id).containsExactly(4L);
    assertThat(again.version()).isEqualTo(4);

    var old = new ArrayList<>(map.put(keyspace(map, "b")).rows());
    assertThat(again.refusal(new ShardMapUpdate(again.version(), old)))
        .isEqualTo(ErrorCode.BAD_SHARD_MAP);
  }

  @Test
  void changes_of_different_versions_never_mix() {
    var first = ShardMap.EMPTY.create("a", KeyspaceSettings.DEFAULT, NODES);
    var second = ShardMap.EMPTY.create("b", KeyspaceSettings.DEFAULT, NODES);
    var map = ShardMap.EMPTY.with(first);

    assertThat(map.refusal(second)).isEqualTo(ErrorCode.SHARD_MAP_CHANGED);
    assertThat(map.refusal(map.create("b", KeyspaceSettings.DEFAULT, NODES))).isNull();
  }

  @Test
  void several_shards_of_a_pinned_keyspace_move_in_one_change() {
    var byKey = KeyspaceDescriptor.Partitioning.hashed(KeyspaceDescriptor.HashInput.KEY, 0);
    var pinned = KeyspaceSettings.DEFAULT.pinnedTo(NODES.size());
    var map = ShardMap.EMPTY.with(ShardMap.EMPTY.create("a", pinned, byKey, List.of(NODES, NODES)));
    var others = List.of(7L, 8L, 10L);
    var move = map.place(new TreeMap<>(Map.of(2L, others, 3L, others)));

    assertThat(map.refusal(move)).isNull();
    assertThat(map.newlyPlaced(move)).containsExactly(10L);
    assertThat(keyspace(map.with(move), "a").settings().pinned()).isFalse();
  }

  @Test
  void two_keyspaces_never_have_the_same_name() {
    var map = with(ShardMap.EMPTY, "a", "b");
    refused(ErrorCode.KEYSPACE_EXISTS, () -> with(map, "a"));

    var b = keyspace(map, "b");
    var renamed =
        new KeyspaceDescriptor(
            b.id(), "a", b.kind(), b.partitioning(), b.settings(), false, false, false);
    assertThat(map.refusal(map.put(renamed))).isEqualTo(ErrorCode.KEYSPACE_EXISTS);
    var swapped = new ArrayList<>(map.put(renamed).rows());
    swapped.addAll(map.put(renamed).rows());
    assertThat(map.refusal(new ShardMapUpdate(map.version(), swapped)))
        .isEqualTo(ErrorCode.KEYSPACE_EXISTS);
  }

  @Test
  void a_name_is_a_dns_label() {
    for (var good : List.of("a", "7", "team-a", "a".repeat(63), "a--b")) {
      assertThat(KeyspaceDescriptor.isValidName(good)).as(good).isTrue();
    }
    for (var bad : List.of("", "A", "-a", "a-", "a.b", "a_b", "ä", "a".repeat(64), "a b", "a\n")) {
      assertThat(KeyspaceDescriptor.isValidName(bad)).as(bad).isFalse();
      refused(ErrorCode.BAD_KEYSPACE_NAME, () -> with(ShardMap.EMPTY, bad));
    }
  }

  @Test
  void a_choice_of_nodes_is_stored_and_ends_with_the_next_placement() {
    var map = with(ShardMap.EMPTY, "a");
    var pinned = keyspace(map, "a").with(KeyspaceSettings.DEFAULT.pinnedTo(2));
    map = map.with(map.put(pinned));
    assertThat(keyspace(map, "a")).isEqualTo(pinned);

    var placements = new TreeMap<Long, List<Long>>();
    placements.put(2L, List.of(8L, 9L));
    map = map.with(map.place(placements));
    assertThat(keyspace(map, "a").settings()).isEqualTo(KeyspaceSettings.DEFAULT.withReplicas(2));
    assertThat(Objects.requireNonNull(map.shard(2)).placement()).containsExactly(8L, 9L);
  }

  @Test
  void a_sharded_keyspace_has_shards_of_equal_size_with_the_next_ids() {
    var founders = List.of(List.of(7L), List.of(8L), List.of(9L));
    var by = Partitioning.hashed(HashInput.PATH, 127);
    var map = with(ShardMap.EMPTY, "a");
    map = map.with(map.create("s", KeyspaceSettings.DEFAULT, by, founders));
    map = with(map, "b");

    var sharded = keyspace(map, "s");
    assertThat(sharded.isSharded()).isTrue();
    assertThat(map.shardsOf(sharded.id()))
        .extracting(ShardDescriptor::id, shard -> hex(shard.from()), shard -> hex(shard.to()))
        .containsExactly(tuple(3L, "", "5555"), tuple(4L, "5555", "aaaa"), tuple(5L, "aaaa", ""));
    assertThat(map.shardsOf(sharded.id()))
        .extracting(ShardDescriptor::placement)
        .containsExactlyElementsOf(founders);
    assertThat(map.shardsOf(keyspace(map, "b").id()).getFirst().id()).isEqualTo(6);

    var pinned = sharded.with(sharded.settings().pinnedTo(1));
    map = map.with(map.put(pinned));
    assertThat(keyspace(map, "s")).isEqualTo(pinned);
    map = map.with(map.drop(pinned));
    assertThat(map.shards()).extracting(ShardDescriptor::id).containsExactly(1L, 2L, 6L);
  }

  @Test
  void the_stored_rows_are_the_whole_map() {
    var map = with(ShardMap.EMPTY, "a", "b", "c");
    map = map.with(map.put(keyspace(map, "default").with(KeyspaceSettings.DEFAULT)));
    map = map.with(map.put(Objects.requireNonNull(map.shard(3)).placedOn(List.of(8L))));
    var labels = List.of(new NodeDescriptor.Label("zone", "x"));
    map = map.with(map.put(new NodeDescriptor(7, labels, true, false)));
    map = map.with(map.drop(keyspace(map, "a")));

    var rows = new ArrayList<ShardMapUpdate.Row>();
    rows.add(map.head());
    map.keyspaces().forEach(each -> rows.add(ShardMapFormat.row(each)));
    map.shards().forEach(each -> rows.add(ShardMapFormat.row(each)));
    map.nodes().forEach(each -> rows.add(ShardMapFormat.row(each)));
    var read = ShardMap.of(rows);

    assertThat(read.toString()).isEqualTo(map.toString());
    assertThat(read.nodes()).containsExactlyElementsOf(map.nodes()).hasSize(1);
    assertThat(read.wasDropped(2)).isTrue();
  }

  @Test
  void a_row_tells_that_the_keyspace_had_transactions() {
    for (long flushBytes : new long[] {1, 128, 1 << 20, Long.MAX_VALUE}) {
      var off = KeyspaceSettings.DEFAULT.withReplicas(3).withFlushBytes(flushBytes);
      var never = KeyspaceDescriptor.DEFAULT.with(off);
      var had = never.with(off.withTransactions(true)).with(off).with(off).close();

      assertThat(List.of(never.mayHaveCommits(), had.mayHaveCommits()))
          .containsExactly(false, true);
      for (var each : List.of(never, had)) {
        assertThat(ShardMapFormat.keyspace(each.id(), ShardMapFormat.row(each).value()))
            .isEqualTo(each);
      }
    }
  }

  @Test
  void a_rate_limit_follows_the_flags_and_needs_its_own_command() {
    var plain = KeyspaceSettings.DEFAULT.withClosed(true);
    var had = KeyspaceDescriptor.DEFAULT.with(plain.withTransactions(true)).with(plain);
    var before = ShardMapFormat.row(had).value();
    for (boolean reportOnly : List.of(false, true)) {
      var limited = had.with(plain.withRateLimit(new RateLimit(300, reportOnly)));
      var value = ShardMapFormat.row(limited).value();

      assertThat(value)
          .isEqualTo(
              new ByteWriter().raw(before).u8(0xac).u8(2).u8(reportOnly ? 0x30 : 0x10).finish());
      assertThat(ShardMapFormat.keyspace(limited.id(), value)).isEqualTo(limited);
      assertThat(new Command.UpdateShardMap(ShardMap.EMPTY.put(limited)).kind())
          .isEqualTo(CommandKind.RATE_LIMITED_SHARD_MAP);
    }
    assertThat(ShardMap.EMPTY.put(had).hasRateLimit()).isFalse();
    var unknownMode = new ByteWriter().raw(before).u8(1).u8(0x50).finish();
    var row = new ShardMapUpdate.Row(ShardMapFormat.keyspaceKey(had.id()), unknownMode);
    assertThat(ShardMap.EMPTY.refusal(new ShardMapUpdate(0, List.of(row))))
        .isEqualTo(ErrorCode.BAD_SHARD_MAP);
  }

  @Test
  void the_retention_and_the_placement_of_keys_are_stored_each_alone() {
    var before = Partitioning.hashed(HashInput.TAG, 0);
    var week = KeyspaceSettings.DEFAULT.withIdempotencyRetention(Duration.ofDays(7));
    for (var partitioning : List.of(before, before.placingKeys())) {
      for (var settings : List.of(KeyspaceSettings.DEFAULT, week)) {
        var keyspace =
            new KeyspaceDescriptor(
                5, "ab", Kind.SHARDED, partitioning, settings, false, false, false);
        var row = ShardMapFormat.row(keyspace);
        assertThat(ShardMapFormat.keyspace(5, row.value())).isEqualTo(keyspace);
        assertThat(ShardMapFormat.isOfKeyspaceWithRetention(row))
            .isEqualTo(partitioning.placesKeys() || settings.equals(week));
      }
    }
  }

  @Test
  void the_format_is_frozen() {
    var settings =
        KeyspaceSettings.DEFAULT.withReplicas(3).withQuotaBytes(300).withTransactions(true);
    var hashed =
        new KeyspaceDescriptor(
            5,
            "ab",
            Kind.SHARDED,
            Partitioning.hashed(HashInput.PATH, 2),
            settings,
            true,
            false,
            false);
    var shard =
        new ShardDescriptor(
            6,
            5,
            Bytes.of("a"),
            Bytes.of("b"),
            1,
            4,
            4,
            300,
            2,
            List.of(7L),
            List.of(7L, 8L),
            ShardDescriptor.Purpose.RESERVED);
    var node = new NodeDescriptor(7, List.of(new NodeDescriptor.Label("zone", "x")), true, false);
    var lines = new ArrayList<String>();
    for (var row :
        List.of(
            with(ShardMap.EMPTY, "a").head(),
            ShardMapFormat.row(hashed),
            ShardMapFormat.row(shard),
            ShardMapFormat.row(node))) {
      lines.add(hex(row.key()) + " -> " + hex(row.value()));
    }
    assertThat(lines)
        .containsExactly(
            "070000000000 -> 0000000000000001000000030000000000000003",
            "07000000000100000005 -> 02616202010202" + "03ac0280804003",
            "0700000000020000000000000006 -> 0000000501610162"
                + "000000000000000100000000000000040000000000000004ac0202"
                + "01000000000000000702000000000000000700000000000000080"
                + "1",
            "0700000000030000000000000007 -> 01047a6f6e65017801");
  }

  @Test
  void a_damaged_update_is_refused() {
    var map = with(ShardMap.EMPTY, "a");
    var rows = map.create("b", KeyspaceSettings.DEFAULT, NODES).rows();
    var values = rows.stream().map(ShardMapUpdate.Row::value).toList();
    DecoderFuzzer.check(
        2000,
        values,
        value -> {
          for (var row : rows) {
            var update = new ShardMapUpdate(1, List.of(new ShardMapUpdate.Row(row.key(), value)));
            if (map.refusal(update) == null) {
              assertThat(map.with(update).version()).isEqualTo(2);
            }
          }
          return value;
        });
    var foreign = new ShardMapUpdate.Row(Bytes.of("k"), Bytes.of("v"));
    assertThat(map.refusal(new ShardMapUpdate(1, List.of(foreign))))
        .isEqualTo(ErrorCode.BAD_SHARD_MAP);
    assertThat(map.refusal(new ShardMapUpdate(1, List.of(map.head()))))
        .isEqualTo(ErrorCode.BAD_SHARD_MAP);
  }
}
