package io.concordkv.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.table.ShardMapTable;
import io.concordkv.storage.engine.WriteBatch;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class DeclarationsTest {
  private static final ShardMap TENANT =
      ShardMap.EMPTY.with(ShardMap.EMPTY.create("tenant", KeyspaceSettings.DEFAULT, List.of(1L)));

  private static Declaration index(int keyspace, String name) {
    return new Declaration(keyspace, Declaration.Kind.INDEX, name, 9, Bytes.of("m"));
  }

  private static ShardMap with(ShardMap map, Declaration declaration) {
    return map.with(map.declarations().put(declaration));
  }

  @Test
  void the_row_keeps_its_bytes_and_older_releases_never_get_it() {
    var row = index(2, "ab").row();
    assertThat(HexFormat.of().formatHex(row.key().toArray()))
        .isEqualTo("0700000000040000000201026162");
    assertThat(HexFormat.of().formatHex(row.value().toArray())).isEqualTo("0000000000000009016d");
    assertThat(
            new Command.UpdateShardMap(TENANT.declarations().put(index(2, "ab"))).kind().feature())
        .isEqualTo(ClusterFeature.DECLARATIONS);
  }

  @Test
  void a_full_keyspace_leaves_room_for_others_and_takes_its_declarations_along() {
    var map = TENANT;
    for (int i = 0; i < 64; i++) {
      map = with(map, index(2, "i" + i));
    }
    var full = with(map, index(1, "other"));

    assertThatThrownBy(() -> with(full, index(2, "more"))).hasMessageContaining("64 declarations");
    assertThat(with(full, index(2, "i0")).declarations().of(2)).hasSize(64);
    assertThat(
            full.with(full.drop(Objects.requireNonNull(full.keyspace(2))))
                .declarations()
                .all(Declaration.Kind.INDEX))
        .containsExactly(index(1, "other"));
  }

  @Test
  void an_import_changes_only_the_differences() {
    var map = with(with(TENANT, index(1, "new")), index(2, "old"));
    var exported = map.declarations().export(1);

    var copied =
        map.with(new ShardMapUpdate(map.version(), map.declarations().rowsToImport(2, exported)))
            .declarations();

    assertThat(copied.of(2)).containsExactly(index(2, "new"));
    assertThat(copied.rowsToImport(2, exported)).isEmpty();
  }

  @Test
  void a_restored_state_keeps_those_of_the_default_keyspace() {
    var table = new ShardMapTable();
    var update = new ShardMapUpdate(0, List.of(index(1, "kept").row(), index(2, "lost").row()));
    assertThat(
            table.apply(new Command.UpdateShardMap(update), Principal.CLUSTER, 1, new WriteBatch()))
        .isNull();

    table.reset(new WriteBatch());

    assertThat(table.current().declarations().all(Declaration.Kind.INDEX))
        .containsExactly(index(1, "kept"));
    assertThat(table.feature()).isEqualTo(ClusterFeature.DECLARATIONS);
  }

  @Test
  void series_in_partitions_keep_older_releases_away() {
    var update =
        TENANT
            .declarations()
            .put(
                new Declaration(
                    2, Declaration.Kind.SERIES, Declaration.PARTITIONED_SERIES, 0, Bytes.of("m")));
    assertThat(new Command.UpdateShardMap(update).kind().feature())
        .isEqualTo(ClusterFeature.SERIES_PARTITIONS);
    assertThat(TENANT.with(update).declarations().hasPartitionedSeries()).isTrue();
    assertThat(
            TENANT
                .declarations()
                .put(index(2, Declaration.PARTITIONED_SERIES))
                .hasPartitionedSeries())
        .isFalse();
  }
}
