package io.concordkv.sim.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.sim.standby.SimSite;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.Simulation;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Restores single keyspaces from a backup that began and ran amid transactions over all of them.
/// Each transaction puts one key into each keyspace, so all keyspaces of one point have the same
/// keys. The outcome of an open transaction is often in a shard that the restore leaves out.
class PartialRestoreProperty {
  private static final List<String> KEYSPACES = List.of("default", "plain", "wide");
  private static final int COMMITS = 40;

  @Test
  @Tag("scaled")
  void the_keyspaces_of_one_point_agree_about_each_transaction_if_restored_one_by_one() {
    var marks = new TreeSet<String>();
    Gen.check(
        Repetitions.of(2, 16),
        gen -> {
          var run = new Run(gen);
          run.run();
          marks.addAll(run.simulation.marks());
        });
    assertThat(marks).as("a restore has ended open transactions").contains("backup/settling");
  }

  private static final class Run {
    private final Gen gen;
    private final Simulation simulation;
    private final OperatedCluster source;

    /// The times at which each commit was sent and acknowledged.
    private final Map<String, Long> sentMillis = new TreeMap<>();

    private final Map<String, Long> acknowledgedMillis = new TreeMap<>();

    Run(Gen gen) {
      this.gen = gen;
      simulation = new Simulation(gen.seed()).withoutFaultSites();
      source = start("source");
    }

    private OperatedCluster start(String name) {
      var config = NodeConfig.builder().wal(SimSite.SMALL_LOG).build();
      var cluster = new OperatedCluster(simulation, name, 1, config);
      cluster.site.start();
      simulation.runFor(Duration.ofSeconds(3));
      return cluster;
    }

    void run() {
      var settings = KeyspaceSettings.DEFAULT.withTransactions(true);
      source.<ShardMap>ask((node, reply) ->
          node.keyspaces().alter("default", old -> old.withTransactions(true), reply));
      source.<ShardMap>ask((node, reply) -> node.keyspaces().create("plain", settings, reply));
      source.<ShardMap>ask((node, reply) ->
          node.keyspaces()
              .create("wide", settings, Partitioning.hashed(HashInput.KEY, 0), 2, reply));
      simulation.runFor(Duration.ofSeconds(3));
      commitFor(5);
      var upload = source.upload(true);
      while (upload.saved() == null) {
        commitFor(1);
      }
      long from = source.nowMillis();
      commitFor(COMMITS / 2);
      long declaring = source.nowMillis();
      source.<ShardMap>ask((node, reply) ->
          node.keyspaces().change(map -> map.declarations().put(validator(map)), reply));
      commitFor(COMMITS / 2);
      long to = source.nowMillis();
      simulation.runFor(Duration.ofSeconds(3));
      assertThat(acknowledgedMillis.keySet()).isEqualTo(sentMillis.keySet());

      var repository = new Repository(source.target, null, byte[]::new);
      for (int i = 0; i < 3; i++) {
        long millis = i == 2 ? source.nowMillis() : from + gen.below((int) (to - from));
        var target = start("target" + i + "-");
        restore(target, RestorePoint.at(repository, "", millis), millis);
        var map = SimSite.map(target.node());
        if (i == 2) {
          assertThat(map.declarations().of(validator(map).keyspace()))
              .containsExactly(validator(map));
        } else if (millis < declaring) {
          assertThat(map.declarations().isEmpty()).isTrue();
        }
        target.site.stop();
      }
    }

    private static Declaration validator(ShardMap map) {
      int keyspace = Objects.requireNonNull(map.keyspace("plain")).id();
      return new Declaration(keyspace, Declaration.Kind.VALIDATOR, "v", 1, Bytes.of("definition"));
    }

    /// Starts commits at short intervals, so that several of them are open at any time.
    private void commitFor(int count) {
      for (int i = 0; i < count; i++) {
        var key = "%016d".formatted(sentMillis.size());
        List<Operation> put =
            List.of(new Operation.Put(Bytes.of(key), Bytes.EMPTY, 0, false, false, false));
        var map = SimSite.map(source.node());
        var parts =
            map.keyspaces().stream()
                .map(each ->
                    new CommitRequest.Part(each.id(), Principal.NOBODY, List.of(), List.of(), put))
                .toList();
        sentMillis.put(key, source.nowMillis());
        source
            .node()
            .transactions()
            .commit(
                CommitRequest.withoutAge(parts, Priority.NORMAL, null, Bytes.of(key), false, 5000),
                Reply.from(_ -> acknowledgedMillis.put(key, source.nowMillis()), _ -> {}));
        simulation.runFor(Duration.ofMillis(gen.between(1, 6)));
      }
    }

    private void restore(OperatedCluster target, RestorePoint point, long millis) {
      for (var name : KEYSPACES) {
        var scope =
            name.equals("default")
                ? RestoreDestination.Scope.REPLACE
                : RestoreDestination.Scope.NEW_KEYSPACES;
        target.restore(source.target, point.only(name, name), scope, gen.flag());
      }
      var restored = target.read().orElseThrow();
      assertThat(restored).containsOnlyKeys(KEYSPACES);
      var keys = restored.get("default");
      assertThat(restored.values()).containsOnly(keys);
      acknowledgedMillis.forEach((key, at) -> {
        if (at < millis - 1) {
          assertThat(keys).contains(key);
        } else if (sentMillis.getOrDefault(key, 0L) > millis + 1) {
          assertThat(keys).doesNotContain(key);
        }
      });
    }
  }
}
