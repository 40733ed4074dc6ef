package io.concordkv.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.CertificateBindings.Binding;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandKind;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.table.ShardMapTable;
import io.concordkv.storage.engine.WriteBatch;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CertificateBindingsTest {
  private static final ShardMap TWO = create(create(ShardMap.EMPTY, "a"), "b");
  private static final ShardMap BOUND = TWO.with(TWO.bindings().bind("api", "a", "u", 9));
  private static final Binding OF_A = new Binding("api", 2, "a", "u");
  private static final Binding BLOCKED = new Binding("api", 0, "", "");

  private static ShardMap create(ShardMap map, String name) {
    return map.with(map.create(name, KeyspaceSettings.DEFAULT, List.of(1L)));
  }

  private static ShardMap with(ShardMap map, List<ShardMapUpdate.Row> rows) {
    return map.with(new ShardMapUpdate(map.version(), rows));
  }

  private static ShardMap restored(ShardMap map, int target, int saved, boolean whole) {
    return with(
        map, map.bindings().rowsToRestore(target, BOUND.declarations().export(saved), whole));
  }

  @Test
  void the_rows_keep_their_bytes_and_older_releases_never_get_them() {
    var update = TWO.bindings().bind("ab", "a", "u", 9);
    var hex = HexFormat.of();
    assertThat(update.rows())
        .map(row -> hex.formatHex(row.key().toArray()) + " " + hex.formatHex(row.value().toArray()))
        .containsExactly(
            "0700000000040000000104026162 000000000000000900",
            "0700000000040000000204026162 00000000000000090175");
    assertThat(new Command.UpdateShardMap(update).kind()).isEqualTo(CommandKind.BINDING_SHARD_MAP);
  }

  @Test
  void a_restored_snapshot_of_default_blocks_the_certificates_of_the_lost_keyspaces() {
    var table = new ShardMapTable();
    var update = new ShardMapUpdate(0, TWO.bindings().bind("api", "a", "u", 9).rows());
    assertThat(
            table.apply(new Command.UpdateShardMap(update), Principal.CLUSTER, 1, new WriteBatch()))
        .isNull();

    table.reset(new WriteBatch());

    assertThat(create(table.current(), "a").bindings().find("api")).isEqualTo(BLOCKED);
    assertThat(table.feature()).isEqualTo(ClusterFeature.TENANT_CERTIFICATES);
  }

  @Test
  void a_repeated_binding_changes_nothing_and_wrong_ones_are_refused() {
    var bindings = BOUND.bindings();
    assertThat(bindings.find("api")).isEqualTo(OF_A);
    assertThat(bindings.bind("api", "a", "u", 10).rows()).isEmpty();
    assertThatThrownBy(() -> bindings.bind("api", "b", "u", 1)).hasMessageContaining("keyspace a");
    assertThatThrownBy(() -> bindings.bind("x", "default", "u", 1))
        .hasMessageContaining("users of the cluster");
    assertThatThrownBy(() -> bindings.unbind("x", false)).hasMessageContaining("no certificate");
    for (var name : List.of("", "a\nb", "x".repeat(129))) {
      assertThatThrownBy(() -> bindings.bind(name, "a", "u", 1)).hasMessageContaining("1 to 128");
      assertThatThrownBy(() -> bindings.bind("x", "a", name, 1)).hasMessageContaining("1 to 128");
    }
  }

  @Test
  void a_keyspace_lists_only_its_own_valid_bindings() {
    var a = Objects.requireNonNull(TWO.keyspace("a"));
    var both = BOUND.with(BOUND.bindings().bind("other", "b", "v", 10));
    assertThat(both.bindings().usersOf(a)).containsExactly(Map.entry("api", "u"));
    assertThat(both.bindings().usersOf(KeyspaceDescriptor.DEFAULT)).isEmpty();

    var grantWithoutClaim = restored(TWO, a.id(), a.id(), true);
    assertThat(grantWithoutClaim.declarations().of(a.id())).hasSize(1);
    assertThat(grantWithoutClaim.bindings().usersOf(a)).isEmpty();
  }

  @Test
  void a_keyspace_that_is_being_dropped_releases_its_certificate() {
    var closing = BOUND.with(BOUND.put(Objects.requireNonNull(BOUND.keyspace("a")).close()));

    var moved = closing.with(closing.bindings().bind("api", "b", "u", 10));

    assertThat(moved.bindings().find("api")).isEqualTo(new Binding("api", 3, "b", "u"));
  }

  @Test
  void bindings_have_a_limit_of_their_own() {
    var kind = Declaration.Kind.CERTIFICATE;
    var full =
        with(
            TWO,
            IntStream.range(0, CertificateBindings.MAX_IN_CLUSTER)
                .mapToObj(i -> new Declaration(1, kind, "c" + i, 0, Bytes.EMPTY).row())
                .toList());
    assertThatThrownBy(() -> full.bindings().bind("more", "a", "u", 1))
        .hasMessageContaining("at most 4096");
    assertThat(full.bindings().bind("c7", "a", "u", 1).rows()).hasSize(2);
    var index = new Declaration(1, Declaration.Kind.INDEX, "i", 1, Bytes.of("m"));
    assertThat(full.declarations().put(index).rows()).hasSize(1);
  }

  @Test
  void a_saved_binding_returns_only_with_the_whole_cluster() {
    var claimed = restored(TWO, 1, 1, false);
    assertThat(restored(claimed, 2, 2, false).bindings().find("api")).isEqualTo(BLOCKED);
    assertThat(restored(claimed, 2, 2, true).bindings().find("api")).isEqualTo(OF_A);

    var revoked = BOUND.with(BOUND.bindings().unbind("api", false));
    assertThat(restored(restored(revoked, 1, 1, true), 2, 2, true).bindings().find("api"))
        .isEqualTo(BLOCKED);
  }

  @Test
  void a_restore_under_another_name_moves_no_certificate() {
    assertThat(restored(BOUND, 3, 2, false).bindings().find("api")).isEqualTo(OF_A);
    assertThat(restored(TWO, 1, 2, true).bindings().isEmpty()).isTrue();
    assertThat(restored(TWO, 3, 1, true).bindings().isEmpty()).isTrue();
  }

  @Test
  void an_unbound_certificate_is_blocked_until_it_is_forgotten() {
    var revoked = BOUND.with(BOUND.bindings().unbind("api", false));
    assertThat(revoked.bindings().all()).containsExactly(Map.entry("api", BLOCKED));
    assertThat(List.of(BLOCKED.isBlocked(), OF_A.isBlocked())).containsExactly(true, false);
    assertThat(revoked.declarations().of(2)).isEmpty();
    assertThat(BOUND.with(BOUND.bindings().unbind("api", true)).bindings().isEmpty()).isTrue();
    assertThat(with(TWO, BOUND.bindings().claims()).bindings().find("api")).isEqualTo(BLOCKED);
  }

  @Test
  void a_successor_with_saved_users_inherits_only_the_bindings_of_its_backup() {
    var later = BOUND.with(BOUND.bindings().bind("later", "a", "v", 10));
    var saved = BOUND.declarations().export(2);
    var b = Objects.requireNonNull(TWO.keyspace("b"));

    var restored = with(later, later.bindings().rowsToInherit(2, b.id(), saved, false));
    assertThat(restored.bindings().usersOf(b)).containsOnlyKeys("api");
    var kept = with(later, later.bindings().rowsToInherit(2, b.id(), saved, true));
    assertThat(kept.bindings().usersOf(b)).containsOnlyKeys("api", "later");
    assertThat(later.bindings().rowsToInherit(2, 2, saved, true)).isEmpty();
  }

  @Test
  void during_a_replacement_the_certificate_belongs_to_the_visible_keyspace() {
    var both =
        with(BOUND, BOUND.bindings().rowsToInherit(2, 3, BOUND.declarations().export(2), true));
    assertThat(hiding(both, "b").bindings().find("api")).isEqualTo(OF_A);
    assertThat(hiding(both, "a").bindings().find("api")).isEqualTo(new Binding("api", 3, "b", "u"));
  }

  private static ShardMap hiding(ShardMap map, String name) {
    var shown = Objects.requireNonNull(map.keyspace(name));
    var hidden =
        new KeyspaceDescriptor(
            shown.id(),
            name + "~1",
            shown.kind(),
            shown.partitioning(),
            shown.settings(),
            false,
            false,
            false);
    return map.with(map.put(hidden));
  }
}
