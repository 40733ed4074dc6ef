package io.concordkv.cli.shadow;

import static io.concordkv.cli.shadow.GeneratedWrites.commit;
import static io.concordkv.cli.shadow.GeneratedWrites.delete;
import static io.concordkv.cli.shadow.GeneratedWrites.nested;
import static io.concordkv.cli.shadow.GeneratedWrites.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Copies unusual revisions and leases from and to a real etcd.
@Tag("protocol")
@ParameterizedClass
@MethodSource("io.concordkv.cli.shadow.EtcdProcesses#programs")
final class EtcdShadowCopyIT {
  /// With it, the deletion of 3,000 keys exceeds the limit of a request.
  private static final String PADDING = "x".repeat(600);

  private final ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();
  private final TestCluster target = open(TestCluster.inProcess("etcd-copy", 1));
  private final ConcordClient keyspace = target.client(TestCluster.READY);
  private final EtcdProcesses process;
  private final ConcordClient etcd;

  EtcdShadowCopyIT(String program) {
    process = open(new EtcdProcesses(program, 1, "--unsafe-no-fsync")).start();
    etcd = open(ConcordClient.open(process.options()));
    var _ =
        Eventually.until(
            () -> String.valueOf(catchThrowable(() -> Stores.revision(etcd))), "null"::equals);
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.push(resource);
    return resource;
  }

  @AfterEach
  void stop() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  private RunningCommand launch(boolean reversed) {
    var command = reversed ? "shadow reverse --yes" : "shadow start";
    return open(new RunningCommand(target, command + " --etcd=" + process.endpoints()));
  }

  private RunningCommand follow(boolean reversed) {
    var follower = launch(reversed).says("replicator is active");
    var _ = awaitCopy(reversed ? keyspace : etcd);
    return follower;
  }

  /// Compares all keys at the current revision of `source`, and returns it.
  private long awaitCopy(ConcordClient source) {
    long revision = Stores.revision(source);
    var status =
        Stores.awaitShadow(
            keyspace,
            now ->
                now.getReport().getDifferences() > 0
                    || (now.getReport().getPhase() == ShadowReport.Phase.FOLLOWING
                        && now.getRevision() >= revision
                        && Stores.revision(etcd) >= revision));
    assertThat(status.getReport().getDifferenceNotesList()).isEmpty();
    assertThat(Stores.all(keyspace, revision).equals(Stores.all(etcd, revision)))
        .as("equal keys")
        .isTrue();
    return revision;
  }

  private int snapshots() {
    return keyspace.internal().shadow().status().getReport().getBases();
  }

  private static List<String> events(ConcordClient store, long from, long to)
      throws InterruptedException {
    return Stores.events(store, from, to).stream()
        .map(Event::getKv)
        .map(pair -> pair.toBuilder().clearValue() + "value hash: " + pair.getValue().hashCode())
        .toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void generated_revisions_have_equal_events_in_the_copy(boolean reversed)
      throws InterruptedException {
    var source = reversed ? keyspace : etcd;
    var follower = follow(reversed);
    for (long seed : Repetitions.seeds(1, 9).toArray()) {
      long first = Stores.revision(source) + 1;
      var writes = new GeneratedWrites(source, new Gen(seed));
      writes.send(50);
      // A backlog gives full batches.
      follower.close();
      writes.send(200);
      follower = follow(reversed);
      long last = awaitCopy(source);
      assertThat(events(keyspace, first, last))
          .as("seed " + seed)
          .isEqualTo(events(etcd, first, last));
      Stores.compact(source, last);
    }
    assertThat(snapshots()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void bulk_changes_are_copied_although_the_source_compacts_at_once(boolean reversed) {
    var source = reversed ? keyspace : etcd;
    var _ = follow(reversed);
    for (int place : List.of(0, 2)) {
      Stores.fill(source, "job/done/" + PADDING, 1500, _ -> 0);
      Stores.fill(source, "job/todo/" + PADDING, 1500, _ -> 0);
      var _ = commit(source, List.of(delete("job/state", "")));
      var _ = awaitCopy(source);
      var operations =
          new ArrayList<>(
              List.of(delete("job/done/", "job/done0"), delete("job/todo/", "job/todo0")));
      operations.add(place, put("job/state", 1, 0));
      Stores.compact(source, commit(source, operations));
      var _ = awaitCopy(source);
    }
    long lease = source.lease().grant(600).getID();
    Stores.fill(source, PADDING, 6000, number -> number % 2 * lease);
    var _ = awaitCopy(source);
    Stores.compact(source, source.lease().revoke(lease).getHeader().getRevision());
    var puts = IntStream.range(0, 3600).mapToObj(number -> put("nested" + number, 1, 0));
    var _ =
        commit(
            source, puts.gather(Gatherers.windowFixed(60)).map(GeneratedWrites::nested).toList());
    var _ =
        commit(source, List.of(nested(List.of(put("z", 1, 0))), nested(List.of(delete("z", "")))));
    var _ = commit(source, List.of(delete("nested", "\0"), put("nested7", 1, 0)));
    var _ = awaitCopy(source);
    assertThat(snapshots()).isEqualTo(1);

    var touches = new ArrayList<RequestOp>();
    for (var key : List.of("a", "b", "c")) {
      var _ = commit(source, List.of(put(key, 1_000_000, 0)));
      var touch = put(key, 0, 0).toBuilder();
      touch.getRequestPutBuilder().setIgnoreValue(true);
      touches.add(touch.build());
    }
    var _ = commit(source, touches);
    var _ = awaitCopy(source);
  }

  @Test
  void compactions_during_a_load_need_no_further_snapshot() {
    Stores.fill(etcd, PADDING, 5000, _ -> 0);
    var follower = launch(false);
    var _ =
        Eventually.until(() -> keyspace.internal().shadow().status().getKeys(), keys -> keys > 0);
    do {
      var _ = Stores.put(etcd, "a", 0);
      Stores.compact(etcd, Stores.put(etcd, "a", 0));
    } while (snapshots() == 0);

    var _ = awaitCopy(etcd);
    assertThat(snapshots()).as(follower.text()).isEqualTo(1);
    var _ =
        Stores.awaitShadow(
            keyspace,
            now -> now.getReport().getPeakWriteRate() > 0 || Stores.put(etcd, "a", 0) == 0);
    assertThat(target.run("shadow status").out()).contains("reverse replication copies about");
  }

  @Test
  void nothing_is_written_or_granted_after_a_foreign_write() {
    var follower = follow(true);
    var _ = Stores.put(keyspace, "key", 0);
    var _ = awaitCopy(keyspace);

    long revision = etcd.kv().put("theirs", "1").getHeader().getRevision();
    long theirs = etcd.lease().grant(600).getID();
    var _ = Stores.put(keyspace, "key", keyspace.lease().grant(600).getID());

    follower.says("etcd has a change of its own").says("no longer renewing");
    assertThat(Stores.revision(etcd)).isEqualTo(revision);
    assertThat(Stores.leases(etcd)).containsOnlyKeys(theirs);
  }

  @Test
  void a_spare_grants_a_lease_again_and_a_rollback_corrects_and_renews_leases() {
    var active = follow(true);
    var spare = launch(true).says("waiting as a spare");
    long old = keyspace.lease().grant(3600).getID();
    var _ = Stores.put(keyspace, "old", old);
    long reused = keyspace.lease().grant(3600).getID();
    long changed = keyspace.lease().grant(3600).getID();
    var _ = Eventually.until(() -> Stores.leases(etcd), leases -> leases.size() == 3);
    var _ = keyspace.lease().revoke(reused);
    var _ = Eventually.until(() -> Stores.leases(etcd), leases -> leases.size() == 2);
    active.close();
    var _ = Stores.put(keyspace, "brief", keyspace.lease().grant(60, reused).getID());
    var _ = keyspace.lease().revoke(reused);
    spare.says("replicator is active");
    var _ = awaitCopy(keyspace);
    var _ = keyspace.lease().revoke(changed);
    var _ = keyspace.lease().grant(900, changed);
    var _ = Eventually.until(() -> etcd.lease().timeToLive(old, false).getTTL(), ttl -> ttl < 3597);

    long startNanos = System.nanoTime();
    target.ok("shadow rollback --yes");

    assertThat(etcd.lease().timeToLive(old, false).getTTL())
        .isGreaterThanOrEqualTo(
            3599 - TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos));
    assertThat(Stores.leases(etcd)).isEqualTo(Map.of(old, 3600L, changed, 900L));
    assertThat(etcd.lease().tryKeepAlive(List.of(reused, old), null, TestCluster.READY))
        .isEqualTo(Map.of(old, 3600L, reused, 0L));
  }
}
