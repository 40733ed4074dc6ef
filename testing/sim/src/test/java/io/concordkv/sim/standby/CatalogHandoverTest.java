package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static io.concordkv.sim.standby.TwoSites.serves;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.journal.PairRole;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Changes of the catalog shortly before and during a switchover. They advance no journal, and the
/// standby receives the catalog later than the records.
class CatalogHandoverTest {
  private static final long QUOTA_BYTES = 123 << 20;

  private final TwoSites sites = new TwoSites(1 << 20);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;

  enum Change {
    SETTING,
    SETTING_OF_DEFAULT,
    NEW_INDEX,
    NEW_VALIDATOR,
    DROPPED_VALIDATOR,
    NEW_KEYSPACE,
    DROPPED_KEYSPACE
  }

  /// Each change before the switchover, and at its first step on the primary.
  static Stream<Arguments> cases() {
    return Stream.of(Change.values())
        .flatMap(change -> Stream.of(false, true).map(late -> Arguments.of(change, late)));
  }

  private static int id(ShardMap map) {
    return Objects.requireNonNull(map.keyspace("a")).id();
  }

  private static Declaration declaration(ShardMap map, Declaration.Kind kind, String name) {
    return new Declaration(id(map), kind, name, name.length(), Bytes.of("definition"));
  }

  private void declare(Declaration.Kind kind, String name, Reply<ShardMap> reply) {
    node(east)
        .keyspaces()
        .change(map -> map.declarations().put(declaration(map, kind, name)), reply);
  }

  private void submit(Change change, Reply<ShardMap> reply) {
    var keyspaces = node(east).keyspaces();
    switch (change) {
      case SETTING -> keyspaces.alter("a", old -> old.withQuotaBytes(QUOTA_BYTES), reply);
      case SETTING_OF_DEFAULT ->
          keyspaces.alter("default", old -> old.withTransactions(true), reply);
      case NEW_INDEX -> declare(Declaration.Kind.INDEX, "index", reply);
      case NEW_VALIDATOR -> declare(Declaration.Kind.VALIDATOR, "second", reply);
      case DROPPED_VALIDATOR ->
          keyspaces.change(
              map -> map.declarations().remove(declaration(map, Declaration.Kind.VALIDATOR, "old")),
              reply);
      case NEW_KEYSPACE -> keyspaces.create("b", KeyspaceSettings.DEFAULT, reply);
      case DROPPED_KEYSPACE -> keyspaces.drop("a", reply);
    }
  }

  /// The settings and declarations of each keyspace, without the ids that differ between clusters.
  private static Map<String, List<Object>> catalog(ShardMap map) {
    var all = new TreeMap<String, List<Object>>();
    for (var keyspace : map.keyspaces()) {
      if (!keyspace.isHidden() && !keyspace.closing()) {
        var declared = map.declarations().of(keyspace.id()).stream().map(each -> each.in(0));
        all.put(keyspace.name(), List.of(keyspace.settings(), declared.toList()));
      }
    }
    return all;
  }

  /// Lets the requests of the standby for the catalog fail for two seconds.
  private void withholdCatalog() {
    long endNanos = sites.simulation.nanos() + Duration.ofSeconds(2).toNanos();
    west.tamper =
        link ->
            (call, request, reply) ->
                link.send(
                    call,
                    call == ClusterCall.CATALOG && sites.simulation.nanos() < endNanos
                        ? Bytes.EMPTY
                        : request,
                    reply);
  }

  @ParameterizedTest
  @MethodSource("cases")
  void the_new_primary_has_exactly_the_acknowledged_changes(Change change, boolean late) {
    sites.create(east, "a");
    sites.<ShardMap>ask(reply -> declare(Declaration.Kind.VALIDATOR, "old", reply));
    sites.follow(west, 0);
    sites.pass(1);
    var before = catalog(SimSite.map(node(east)));
    withholdCatalog();
    var acknowledged = new ArrayList<ShardMap>();
    if (!late) {
      acknowledged.add(sites.ask(reply -> submit(change, reply)));
      assertThat(catalog(acknowledged.getFirst())).isNotEqualTo(before);
    }
    node(east).standby().switchover(Reply.from(_ -> {}, _ -> {}));
    if (late) {
      sites.until(() -> east.is(pair -> pair.role() == PairRole.DRAINING));
      submit(change, Reply.from(acknowledged::add, _ -> {}));
    }

    sites.until(() -> serves(west));

    var expected = acknowledged.isEmpty() ? before : catalog(acknowledged.getFirst());
    assertThat(catalog(SimSite.map(node(west)))).isEqualTo(expected);
    sites.pass(3);
    assertThat(catalog(SimSite.map(node(east)))).isEqualTo(expected);
  }
}
