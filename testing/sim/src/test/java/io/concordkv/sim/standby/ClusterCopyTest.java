package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreDestination.Scope;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.UnsafeRecovery;
import io.concordkv.node.api.Answer;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.command.Command;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.JournalKeys;
import io.concordkv.node.journal.JournalRecords;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.journal.PairState;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.standby.StandbyStatus;
import io.concordkv.node.table.ShardKeys;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// One cluster as the source, and another as the destination of a restore.
class ClusterCopyTest {
  private final TwoSites sites = new TwoSites(4096);
  private final SimSite east = sites.east;
  private final SimSite west = sites.west;
  private final ClusterSource source =
      new ClusterSource(link(east), "test", Duration.ofSeconds(30));

  private static ClusterLink link(SimSite site) {
    return (call, request, reply) -> node(site).journals().send(call, request, reply);
  }

  private ClusterDestination destination(SimSite site, Scope scope) {
    return new ClusterDestination(
        site.other().envs().getFirst(),
        link(site),
        new RestoreDestination.Plan("plan", scope, true, 0));
  }

  private List<JournalItem> base(long shard) {
    sites.<Boolean>call(reply -> source.retain(ShardPositions.NONE, reply));
    var items = new ArrayList<JournalItem>();
    for (var part = part(shard, Bytes.EMPTY); ; part = part(shard, part.cursor())) {
      items.add(part.piece());
      if (part.end() != null) {
        items.add(part.end());
        return items;
      }
    }
  }

  private JournalSource.BasePart part(long shard, Bytes cursor) {
    return sites.call(reply -> source.base(shard, cursor, reply));
  }

  private JournalSource.Records records(long after) {
    return sites.call(reply -> source.records(1, after, reply));
  }

  private ClusterDestination staged(ClusterDestination destination) {
    var catalog = sites.call(source::catalog);
    sites.call(destination::open);
    sites.<Boolean>call(reply -> destination.catalog(catalog, reply));
    var cut = new TreeMap<Long, Long>();
    for (long shard : catalog.shardIds()) {
      var items = base(shard);
      sites.<Boolean>call(reply -> destination.append(shard, items, reply));
      cut.put(shard, items.getLast().position());
    }
    sites.<Boolean>call(reply -> destination.commit(new ShardPositions(cut), reply));
    return destination;
  }

  private void promote(ClusterDestination destination) {
    sites.<Boolean>call(reply -> destination.promote(List.of(), reply));
  }

  private void fill(int keys) {
    for (int i = 0; i < keys; i++) {
      sites.put(east, "default", "k" + i);
    }
  }

  @Test
  void a_record_has_the_documented_bytes() {
    var put =
        new Command.Change(new Operation.Put(Bytes.of("k"), Bytes.of("v"), 0, false, false, false));
    assertThat(
            HexFormat.ofDelimiter(" ")
                .formatHex(JournalRecords.of(2, 5, 3, put, ShardPositions.NONE).encode().toArray()))
        .isEqualTo("01 02 05 03 00 00 00 00 08 01 01 00 00 01 6b 01 76");
  }

  @Test
  void a_journal_begins_with_a_reader_stays_within_its_size_and_ends_with_the_reader() {
    var journal = node(east).defaultShard().stateMachine().journal();
    fill(1);
    sites.call(source::catalog);
    assertThat(journal.isUsed()).isFalse();
    long position = base(1).getLast().position();
    fill(2);
    assertThat(records(position).records())
        .extracting(JournalItem.Change::revision)
        .containsExactly(3L, 4L);
    fill(100);
    sites.until(() -> journal.bytes() <= 4096);
    assertThat(records(position).needsBase()).isTrue();
    assertThat(records(journal.position() - 1).records()).hasSize(1);
    sites.until(() -> !journal.isRecording());
    assertThat(
            node(east)
                .defaultShard()
                .stateMachine()
                .engine()
                .count(JournalKeys.records(0, Long.MAX_VALUE)))
        .isZero();
  }

  @Test
  void each_step_of_a_commit_needs_the_one_before() {
    sites.create(east, "a");
    sites.create(east, "b");
    base(2);
    base(3);
    commitInBoth();
    assertThat(needs(2)).as("prepare, resolve").containsExactly("{}", "{3=2}");
    assertThat(needs(3)).as("decide, forget").containsExactly("{2=2}", "{2=3}");
  }

  private Stream<String> needs(long shard) {
    JournalSource.Records read = sites.call(reply -> source.records(shard, 1, reply));
    return read.records().stream().map(each -> each.needs().byShard().toString());
  }

  @Test
  void a_record_that_needs_a_dropped_shard_asks_for_a_survey() {
    sites.create(east, "a");
    long dropped = TwoSites.shard(east, "a").id();
    sites.<ShardMap>ask(reply -> node(east).keyspaces().drop("a", reply));
    long position = base(1).getLast().position();
    var nothing = new Operation.GuardedCommit(List.of(), List.of(), List.of());
    var decide =
        new Command.Decide(
            new TransactionId(1, 1, 1),
            List.of(dropped),
            Bytes.EMPTY,
            false,
            false,
            nothing,
            false);
    assertThat(node(east).defaultShard().steps().propose(decide, Principal.CLUSTER, _ -> {}))
        .isNull();
    sites.pass(5);
    var forget = records(position).records().getLast();
    assertThat(forget.forgotten()).hasSize(1);
    assertThat(forget.needsSurvey()).isTrue();
  }

  @Test
  void readers_take_a_new_base_after_a_restore_and_after_an_unsafe_recovery() {
    var destination = staged(destination(east, Scope.REPLACE));
    fill(2);
    long before = base(1).getLast().position();
    promote(destination);
    fill(2);
    assertThat(records(before).needsBase()).isTrue();

    long restored = base(1).getLast().position();
    recover(east);
    assertThat(records(restored).needsBase()).isTrue();
  }

  @Test
  void a_base_that_exceeds_the_memory_is_refused_before_it_is_stored() {
    var destination = staged(destination(west, Scope.EMPTY_CLUSTER));
    var huge =
        new JournalItem.BasePiece(9, 0, List.of(), new ByteWriter().varint(1L << 50).finish());
    assertThatThrownBy(
            () -> sites.<Boolean>call(reply -> destination.append(1, List.of(huge), reply)))
        .hasMessageContaining("memory");
  }

  @Test
  void a_write_during_a_restore_into_an_empty_cluster_is_kept() {
    sites.create(east, "a");
    var destination = staged(destination(west, Scope.EMPTY_CLUSTER));
    assertThatThrownBy(() -> sites.create(west, "a")).hasMessageContaining("a restore uses it");
    sites.put(west, "default", "own");
    assertThatThrownBy(() -> promote(destination)).hasMessageContaining("Nothing was replaced");
    assertThat(sites.keys(west, "default")).containsExactly("own");
    assertThat(TwoSites.names(west)).containsExactly("default");
  }

  @Test
  void a_promotion_continues_after_a_restart_amid_a_base() {
    fill(60);
    staged(destination(west, Scope.EMPTY_CLUSTER))
        .promote(List.of(), Completion.of(_ -> {}, _ -> {}));
    var state = node(west).defaultShard().stateMachine();
    sites.until(() -> state.journal().replayed() == 2);
    long index = state.applied().last().index();
    state.flushAlone();
    sites.until(() -> state.durableIndex() >= index);
    west.crash("west0");
    sites.pass(8);
    assertThat(sites.keys(west, "default")).hasSize(60);
  }

  @Test
  void a_newer_job_ends_the_older_one_and_invalid_items_are_refused() {
    var older = staged(destination(west, Scope.EMPTY_CLUSTER));
    var newer = destination(west, Scope.EMPTY_CLUSTER);
    assertThat(sites.call(newer::open).of(1)).isPositive();
    assertThatThrownBy(() -> promote(older)).hasMessageContaining("another job");
    var rows = new ByteWriter().varint(1).bytes(ShardKeys.APPLIED).bytes(Bytes.EMPTY).finish();
    assertThatThrownBy(() ->
            sites.<Boolean>call(reply ->
                newer.append(1, List.of(new JournalItem.BasePiece(9, 0, List.of(), rows)), reply)))
        .hasMessageContaining("another table");
    for (var call : ClusterCall.values()) {
      assertThatThrownBy(
              () -> sites.<Bytes>call(reply -> link(west).send(call, Bytes.of("abc"), reply)))
          .hasMessageContaining("is invalid");
    }
    assertThat(sites.call(newer::cancel)).isTrue();
  }

  @Test
  void a_standby_follows_a_restore_that_replaces_keyspaces() {
    sites.create(east, "a");
    sites.put(east, "a", "saved");
    sites.<StandbyStatus>ask(
        reply -> node(west).standby().follow("east", Duration.ZERO, Set.of(), reply));
    var destination = staged(destination(east, Scope.REPLACE));
    sites.put(east, "a", "later");
    sites.put(east, "default", "later");
    sites.pass(3);
    promote(destination);
    sites.pass(25);
    sites.ask(node(west).standby()::switchover);
    assertThat(TwoSites.names(west)).containsExactly("default", "a");
    assertThat(sites.keys(west, "a")).containsExactly("saved");
    assertThat(sites.keys(west, "default")).isEmpty();
  }

  /// The reader has its positions from lost replicas.
  @Test
  void readers_take_a_new_base_from_a_recovered_replica_that_missed_the_start_of_its_journal() {
    sites.create(east, "a");
    sites.put(east, "a", "k");
    sites.<Boolean>call(reply -> source.retain(ShardPositions.NONE, reply));
    recover(east);
    var read = new ShardPositions(new TreeMap<>(Map.of(1L, 3L, 2L, 3L)));
    sites.<Boolean>call(reply -> source.retain(read, reply));
    sites.until(() -> TwoSites.shard(east, "a").stateMachine().journal().isRecording());

    for (long shard : read.byShard().keySet()) {
      assertThat(sites.call(source::recentPositions).of(shard)).isGreaterThan(3);
      assertThat(
              sites
                  .<JournalSource.Records>call(reply -> source.records(shard, 3, reply))
                  .needsBase())
          .isTrue();
    }
  }

  private void recover(SimSite site) {
    long cluster = node(site).cluster();
    site.stop();
    var env = sites.simulation.env(site.name + "0");
    sites.<UnsafeRecovery.Done>call(
        reply -> UnsafeRecovery.run(env, sites.config, cluster, "test", reply::done));
    env.kill();
    site.start();
    sites.pass(3);
  }

  @Test
  void a_recovered_standby_that_lacks_a_part_of_its_cut_names_the_way_out() {
    sites.create(east, "a");
    sites.<StandbyStatus>ask(
        reply -> node(west).standby().follow("east", Duration.ZERO, Set.of(), reply));
    sites.until(() -> west.is(PairState::complete));
    // The cut gets an item that only lost replicas have staged.
    var context = node(west).journals().context();
    var shard = context.copies().liveShards().getLast();
    var ahead = shard.at(shard.items() + 1, shard.position() + 1, shard.revision() + 1);
    sites.<Boolean>call(reply -> context.update(() -> List.of(ClusterCopies.row(ahead)), reply));
    recover(west);
    List.of("k", "l", "m").forEach(key -> sites.put(east, "a", key));
    sites.pass(5);
    assertThat(sites.ask(node(west).standby()::status).problem())
        .contains("unsafe recovery", "set up a new standby");
  }

  @Test
  void a_replacing_keyspace_gets_the_latest_datacenters_of_the_replaced_one() {
    node(east).placement().publish(new TreeMap<>(Map.of("datacenter", "east")));
    sites.create(east, "a");
    var destination = staged(destination(east, Scope.REPLACE));
    var policy = new SitePolicy(List.of("east"), List.of("east"));
    sites.<ShardMap>ask(reply -> node(east).keyspaces().locate("a", _ -> policy, reply));
    promote(destination);
    var map = SimSite.map(node(east));
    assertThat(map.sites().policy(Objects.requireNonNull(map.keyspace("a")).id()))
        .isEqualTo(policy);
  }

  @Test
  void a_promotion_commits_an_intent_whose_decision_is_in_the_cut() {
    sites.create(east, "a");
    sites.create(east, "b");
    var destination = staged(destination(west, Scope.EMPTY_CLUSTER));
    commitInBoth();
    var cut = new TreeMap<Long, Long>();
    for (long shard : List.of(2L, 3L)) {
      JournalSource.Records read = sites.call(reply -> source.records(shard, 1, reply));
      var first = read.records().getFirst();
      sites.<Boolean>call(reply -> destination.append(shard, List.of(first), reply));
      cut.put(shard, first.position());
    }
    sites.<Boolean>call(reply -> destination.commit(new ShardPositions(cut), reply));
    sites.pass(2);
    promote(destination);
    assertThat(sites.keys(west, "a")).containsExactly("k");
    assertThat(sites.keys(west, "b")).containsExactly("k");
  }

  /// Puts `k` into the first two keyspaces, in one transaction.
  private void commitInBoth() {
    List<Operation> put =
        List.of(new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 0, false, false, false));
    var parts =
        Stream.of(2, 3)
            .map(id -> new CommitRequest.Part(id, Principal.NOBODY, List.of(), List.of(), put))
            .toList();
    var request =
        CommitRequest.withoutAge(
            parts, Priority.NORMAL, null, Bytes.of("0123456789abcdef"), false, 5000);
    sites.<CommitOutcome>ask(reply -> node(east).transactions().commit(request, reply));
    sites.pass(3);
  }

  @Test
  void a_job_that_a_newer_one_has_ended_changes_nothing() {
    var older = staged(destination(west, Scope.EMPTY_CLUSTER));
    var newer = destination(west, Scope.EMPTY_CLUSTER);
    long position = sites.call(newer::open).of(1);
    fill(1);
    sites.create(east, "a");
    var late = List.<JournalItem>copyOf(records(position).records());
    var catalog = sites.call(source::catalog);
    var cut = new ShardPositions(new TreeMap<>(Map.of(1L, position + 1)));
    for (var call :
        List.<Consumer<Completion<Boolean>>>of(
            reply -> older.catalog(catalog, reply),
            reply -> older.append(1, late, reply),
            reply -> older.commit(cut, reply))) {
      assertThatThrownBy(() -> sites.call(call)).hasMessageContaining("another job");
    }
    assertThatThrownBy(() -> sites.<Boolean>call(reply -> newer.append(9, late, reply)))
        .hasMessageContaining("no catalog has the shard 9");
    promote(newer);
    assertThat(sites.keys(west, "default")).isEmpty();
    assertThat(TwoSites.names(west)).containsExactly("default");
  }

  @Test
  void a_keyspace_without_its_base_replaces_nothing() {
    var destination = staged(destination(east, Scope.REPLACE));
    sites.create(east, "a");
    sites.put(east, "a", "kept");
    var catalog = sites.call(source::catalog);
    sites.<Boolean>call(reply -> destination.catalog(catalog, reply));
    assertThatThrownBy(() -> promote(destination)).hasMessageContaining("lacks shards of a");
    assertThat(sites.keys(east, "a")).containsExactly("kept");
  }

  private static ClusterCatalog.Shard range(long id, String from, String to) {
    return new ClusterCatalog.Shard(id, Bytes.of(from), Bytes.of(to));
  }

  @Test
  void an_invalid_catalog_ends_its_restore() {
    var good = sites.call(source::catalog);
    var settings = good.keyspaces().getFirst().settings();
    BiFunction<String, List<ClusterCatalog.Shard>, ClusterCatalog> with =
        (name, shards) ->
            good.withKeyspaces(
                List.of(new ClusterCatalog.Keyspace(2, name, false, settings, shards)));
    var layout = "invalid shard layout";
    for (var each :
        List.of(
            Map.entry(
                new ClusterCatalog(
                    1, 1, good.featureLevel() + 100, good.keyspaces(), SourceIdentity.UNKNOWN),
                "from a newer release"),
            Map.entry(with.apply("A", List.of(range(2, "", ""))), "lower-case letters"),
            Map.entry(with.apply("a", List.of()), layout),
            Map.entry(with.apply("a", List.of(range(2, "", "mm"))), layout),
            Map.entry(with.apply("a", List.of(range(2, "mm", ""))), layout),
            Map.entry(with.apply("a", List.of(range(2, "", "mm"), range(3, "mm", ""))), layout))) {
      var destination = destination(west, Scope.EMPTY_CLUSTER);
      sites.call(destination::open);
      assertThatThrownBy(
              () -> sites.<Boolean>call(reply -> destination.catalog(each.getKey(), reply)))
          .hasMessageContaining(each.getValue());
      assertThat(sites.call(destination::cancel)).as("a restore is left").isFalse();
    }
    assertThat(TwoSites.names(west)).containsExactly("default");
  }

  @Test
  void a_restore_needs_free_disk_and_a_cluster_without_leases_and_keyspaces() {
    sites.simulation.disk("west0").limitSpace(1L << 30);
    var large =
        new ClusterDestination(
            east.envs().getFirst(),
            link(west),
            new RestoreDestination.Plan("plan", Scope.REPLACE, true, 600 << 20));
    assertThatThrownBy(() -> sites.call(large::open)).hasMessageContaining("Enlarge the disk");
    sites.<Answer<Result>>ask(reply -> node(west).defaultShard().grantLease(7, 600, reply));
    sites.create(east, "a");
    for (var site : List.of(east, west)) {
      assertThatThrownBy(() -> sites.call(destination(site, Scope.EMPTY_CLUSTER)::open))
          .hasMessageContaining("is not empty");
    }
  }

  @Test
  void a_decided_restore_is_not_cancelled_or_displaced_and_its_promotion_may_be_repeated() {
    fill(60);
    var destination = staged(destination(west, Scope.EMPTY_CLUSTER));
    destination.promote(List.of(), Completion.of(_ -> {}, _ -> {}));
    var copies = node(west).defaultShard().stateMachine().copies();
    sites.until(() -> copies.destination().phase() == DestinationState.Phase.SETTLING);
    assertThatThrownBy(() -> sites.call(destination::cancel)).hasMessageContaining("too late");
    assertThatThrownBy(() -> sites.call(destination(west, Scope.REPLACE)::open))
        .hasMessageContaining("still completing");
    promote(destination);
    sites.put(west, "default", "new");
    promote(destination);
    assertThat(sites.keys(west, "default")).hasSize(61);
  }

  @Test
  void a_restore_excludes_a_change_of_roles_and_a_standby_takes_none() {
    var own = destination(west, Scope.EMPTY_CLUSTER);
    sites.call(own::open);
    assertThatThrownBy(() -> sites.follow(west, 0))
        .hasMessageContaining("a restore is in progress");
    sites.call(own::cancel);
    sites.follow(west, 0);
    assertThatThrownBy(() -> sites.call(own::open)).hasMessageContaining("Restore into east");

    staged(destination(east, Scope.REPLACE));
    assertThatThrownBy(() -> sites.run(east, Standby::switchover))
        .hasMessageContaining("a restore is in progress");
    assertThatThrownBy(() -> sites.run(west, Standby::switchover))
        .isInstanceOf(ConcordException.class);
    assertThat(east.is(pair -> pair.role() == PairRole.PRIMARY)).isTrue();
  }

  @Test
  void a_ninth_base_ends_the_least_recently_read_one_and_the_others_stay_frozen() {
    fill(40);
    sites.<Boolean>call(reply -> source.retain(ShardPositions.NONE, reply));
    var bases = new ArrayList<JournalSource.BasePart>();
    for (int i = 0; i < 9; i++) {
      bases.add(part(1, Bytes.EMPTY));
      sites.put(east, "default", "k0");
      sites.pass(1);
      part(1, bases.getFirst().cursor());
    }
    var ended = bases.remove(1);
    assertThatThrownBy(() -> part(1, ended.cursor()))
        .hasMessageContaining("no longer has the frozen state");
    for (var base : bases) {
      assertThat(part(1, base.cursor()).piece().position()).isEqualTo(base.piece().position());
    }
  }

  @Test
  void a_read_needs_a_reader_and_the_last_of_them_can_still_renew() {
    assertThatThrownBy(() -> records(0)).hasMessageContaining("register a reader first");
    Consumer<String> retain =
        name ->
            sites.<Boolean>call(reply ->
                new ClusterSource(link(east), name, Duration.ofMinutes(1))
                    .retain(ShardPositions.NONE, reply));
    for (int i = 0; i < 64; i++) {
      retain.accept("reader" + i);
    }
    assertThatThrownBy(() -> retain.accept("further")).hasMessageContaining("at most 64 readers");
    retain.accept("reader63");
  }

  @Test
  void a_former_primary_is_saved_only_on_request() {
    sites.follow(west, 3);
    east.mute = true;
    sites.failover(west, false);
    assertThatThrownBy(() -> sites.call(source::catalog))
        .as("without its lease")
        .hasMessageContaining("--allow-stale");
    east.mute = false;
    sites.until(() -> east.is(pair -> pair.role() == PairRole.FENCED));
    assertThatThrownBy(() -> sites.call(source::catalog)).hasMessageContaining("--allow-stale");
    assertThat(sites.call(source.allowStale(true)::catalog).shardIds()).containsExactly(1L);
  }
}
