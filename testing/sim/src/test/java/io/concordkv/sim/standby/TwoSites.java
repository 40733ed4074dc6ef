package io.concordkv.sim.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.standby.StandbyStatus;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Two simulated clusters, without faults.
final class TwoSites {
  final Simulation simulation = new Simulation(3).withoutFaultSites();
  final SimSite east;
  final SimSite west;
  final NodeConfig config;

  TwoSites(long journalBytes) {
    this(journalBytes, MemberRules.DEFAULT);
  }

  TwoSites(long journalBytes, MemberRules rules) {
    this(journalBytes, rules, 1);
  }

  TwoSites(long journalBytes, MemberRules rules, int size) {
    this(journalBytes, rules, size, (_, _) -> {});
  }

  /// @param prepareWest runs before the first start of the second cluster
  TwoSites(
      long journalBytes, MemberRules rules, int size, BiConsumer<Simulation, SimSite> prepareWest) {
    config =
        NodeConfig.builder()
            .members(rules)
            .wal(SimSite.SMALL_LOG)
            .background(
                BackgroundLimits.builder()
                    .journalBytes(journalBytes)
                    .snapshotChunkBytes(1024)
                    .build())
            .build();
    east = new SimSite(simulation, "east", size, config);
    west = new SimSite(simulation, "west", size, config);
    east.pairWith(west);
    prepareWest.accept(simulation, west);
    east.start();
    west.start();
    pass(3);
  }

  static Node node(SimSite site) {
    return site.any().orElseThrow();
  }

  static HostedShard shard(SimSite site, String keyspace) {
    return site.store(keyspace).orElseThrow().shard();
  }

  void pass(int seconds) {
    simulation.runFor(Duration.ofSeconds(seconds));
  }

  void until(BooleanSupplier reached) {
    assertThat(simulation.runUntil(reached, Duration.ofMinutes(2))).isTrue();
  }

  /// Waits for the result, and throws a failure.
  <T> T call(Consumer<Completion<T>> call) {
    var results = new ArrayList<T>();
    var errors = new ArrayList<ConcordException>();
    call.accept(Completion.of(results::add, errors::add));
    until(() -> !results.isEmpty() || !errors.isEmpty());
    if (!errors.isEmpty()) {
      throw errors.getFirst();
    }
    return results.getFirst();
  }

  <T> T ask(Consumer<Reply<T>> request) {
    return call(done -> request.accept(Reply.from(done::done, done::failed)));
  }

  void create(SimSite site, String name) {
    this.<ShardMap>ask(reply -> node(site).keyspaces().create(name, PairClients.SETTINGS, reply));
    until(() -> site.store(name).isPresent());
  }

  long put(SimSite site, String keyspace, String key) {
    var put = new Operation.Put(Bytes.of(key), Bytes.of("v".repeat(100)), 0, false, false, false);
    return this.<Answer<Result>>ask(reply -> shard(site, keyspace).write(put, reply))
        .value()
        .revision();
  }

  List<String> keys(SimSite site, String keyspace) {
    var all = RangeQuery.of(Span.prefix(Bytes.EMPTY));
    return this.<Answer<Result.Ranged>>ask(reply -> shard(site, keyspace).range(all, false, reply))
        .value()
        .pairs()
        .stream()
        .map(each -> each.key().toUtf8())
        .toList();
  }

  static List<String> names(SimSite site) {
    return SimSite.map(node(site)).keyspaces().stream().map(KeyspaceDescriptor::name).toList();
  }

  StandbyStatus run(SimSite site, BiConsumer<Standby, Reply<StandbyStatus>> command) {
    return ask(reply -> command.accept(node(site).standby(), reply));
  }

  /// Waits for the first copy and the fence.
  void follow(SimSite site, int fenceSeconds, Standby.Consent... consents) {
    run(
        site,
        (standby, reply) ->
            standby.follow(
                site.other().name, Duration.ofSeconds(fenceSeconds), Set.of(consents), reply));
    until(() -> site.is(pair -> pair.complete() && pair.fenceMillis() == fenceSeconds * 1000L));
  }

  void failover(SimSite site, boolean stopped) {
    run(site, (standby, reply) -> standby.failover(stopped, false, reply));
  }

  StandbyStatus detach(SimSite site, Standby.Consent... consents) {
    return run(site, (standby, reply) -> standby.detach(Set.of(consents), reply));
  }

  void enableUsers(SimSite site) {
    for (var change :
        List.of(
            new AuthChange.AddUser("root", PasswordHash.NONE, true),
            new AuthChange.GrantRole("root", "root"),
            new AuthChange.Enable())) {
      this.<Header>ask(reply -> node(site).defaultShard().accounts().change(change, reply));
    }
  }

  /// Whether any member would accept a write.
  static boolean serves(SimSite site) {
    return site.nodes().stream()
        .anyMatch(node -> node.defaultShard().stateMachine().roleRefusal() == null);
  }

  static HistoryIds ids(SimSite site) {
    return node(site).defaultShard().stateMachine().tables().histories().ids();
  }
}
