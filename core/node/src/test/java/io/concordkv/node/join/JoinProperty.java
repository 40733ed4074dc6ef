package io.concordkv.node.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Reply;
import io.concordkv.node.join.JoiningMachines.Machine;
import io.concordkv.node.table.Member;
import io.concordkv.testkit.Repetitions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Concurrent foundings and joins, with kills, wiped and reverted disks, partitions, duplicate
/// names, new addresses and removals. At most one cluster acknowledges writes. After the faults it
/// has all of them, and all its members.
@Tag("heavy")
final class JoinProperty {
  private JoiningMachines world = new JoiningMachines(0, 0);
  private boolean mayWipe;

  /// Each reverts a disk to an earlier moment.
  private final List<Runnable> snapshots = new ArrayList<>();

  static LongStream seeds() {
    return Repetitions.seeds(2, 100);
  }

  @Tag("scaled")
  @ParameterizedTest
  @MethodSource("seeds")
  void one_cluster_serves_and_loses_no_write(long seed) {
    world = new JoiningMachines(seed, seed % 3 == 0 ? 5 : 3);
    snapshots.clear();
    world.rejoins = seed % 2 == 0;
    world.all.forEach(Machine::start);
    world.loss = 0.05;
    mayWipe = true;
    for (int i = 0; i < 6; i++) {
      init(2);
    }
    if (hasLostQuorum()) {
      var _ = world.init();
      world.run(Duration.ofSeconds(12));
      assertThat(world.acknowledged).hasSize(1);
      return;
    }
    heal();
    world.all.forEach(this::snapshot);
    for (int phase = 0; phase < 2; phase++) {
      world.loss = 0.1;
      mayWipe = true;
      // One of them is a further member, or a second machine with the name of a member.
      world.add("n" + world.random.nextInt(world.joinUrls.size() + 1)).start();
      world.add("n" + world.joinUrls.size()).start();
      for (int i = 0; i < 25; i++) {
        fault();
        world.run(Duration.ofMillis(world.random.nextInt(2000)));
        if (i % 8 == 0) {
          init(0);
        }
        if (i % 5 == 0) {
          snapshot(any());
        }
      }
      heal();
      revert();
      heal();
      startCopies();
    }
  }

  /// No cluster here has a single voter, which would elect itself after a revert.
  private void snapshot(Machine machine) {
    if (machine.member != 0) {
      snapshots.add(machine.snapshot());
    }
  }

  /// One revert is tolerated, while all other members run.
  private void revert() {
    snapshots.remove(world.random.nextInt(snapshots.size())).run();
  }

  private void startCopies() {
    for (var original : world.all) {
      if (original.node != null) {
        var copy = original.copy();
        copy.start();
        assertThat(copy.rejection).contains("which runs at " + original.url);
      }
    }
  }

  /// Between its calls, faults happen and other foundings run.
  private void init(int depth) {
    var _ =
        ClusterFounding.attempt(
            world.joinUrls,
            0,
            (url, request) -> {
              int rarity = request instanceof JoinMessage.Found ? 6 : 24;
              switch (world.random.nextInt(rarity)) {
                case 0 -> restartOrWipe();
                case 1 -> world.run(Duration.ofSeconds(world.random.nextInt(4)));
                case 2, 3 -> {
                  if (depth > 0) {
                    init(depth - 1);
                  }
                }
                default -> {}
              }
              return world.call(null, url, request);
            });
  }

  /// A founder that is killed before its first start is lost, too.
  private boolean hasLostQuorum() {
    world.loss = 0;
    world.run(Duration.ofSeconds(6));
    long left =
        world.all.stream().filter(each -> world.acknowledged.containsKey(each.cluster)).count();
    return !world.acknowledged.isEmpty() && 2 * left <= world.all.size();
  }

  private Machine any() {
    return world.all.get(world.random.nextInt(world.all.size()));
  }

  /// One lost disk at a time is tolerated.
  private void restartOrWipe() {
    var machine = any();
    machine.kill();
    if (mayWipe && machine.member != 0 && world.random.nextBoolean()) {
      mayWipe = false;
      machine.wipe();
    }
    machine.start();
  }

  /// It counts as the lost disk.
  private void remove(Machine machine) {
    var node = any().node;
    if (mayWipe && node != null && machine.member != 0) {
      mayWipe = false;
      node.defaultShard().membership().remove(machine.member, Reply.ofCluster(_ -> {}, _ -> {}));
    }
  }

  /// A member without a name stays: after a wipe, only its URL would identify it.
  private void move(Machine machine) {
    var node = machine.node;
    var entry = node == null ? null : node.defaultShard().stateMachine().member(machine.member);
    if (entry != null && entry.started()) {
      machine.move();
      // A waiting process has read the old URLs.
      world.all.stream().filter(each -> each.empty != null).forEach(Machine::kill);
    }
  }

  private void fault() {
    switch (world.random.nextInt(11)) {
      case 0 -> any().kill();
      case 1 -> any().cut = true;
      case 2, 3 -> restartOrWipe();
      case 4, 5 -> world.all.forEach(each -> each.cut = false);
      case 6 -> remove(any());
      case 7 -> List.of(any(), any(), any()).forEach(this::move);
      default -> world.all.forEach(Machine::start);
    }
  }

  private void heal() {
    world.loss = 0;
    world.all.forEach(each -> each.cut = false);
    for (int attempt = 0; attempt == 0 || !isComplete(); attempt++) {
      assertThat(attempt).as("attempts to complete %s", world.all).isLessThan(8);
      world.all.stream().filter(each -> each.idles).forEach(Machine::kill);
      world.all.forEach(Machine::start);
      var _ = world.init();
      world.run(Duration.ofSeconds(12));
      assertThat(world.acknowledged.size()).as("clusters that have served").isLessThan(2);
      // The operator's part: it empties founders that never got a quorum, and removed members
      // without the setting rejoin.
      boolean failedFounding = attempt > 0 && world.acknowledged.isEmpty();
      for (var each : world.all) {
        boolean stray =
            !world.acknowledged.isEmpty() && !world.acknowledged.containsKey(each.cluster);
        boolean removed = !world.rejoins && each.isExpelled();
        if (failedFounding || (each.member != 0 && (stray || removed))) {
          each.wipe();
        }
      }
    }
    world.all.removeIf(each -> !each.runs() && !world.joinUrls.contains(each.url));
    var expected = List.copyOf(world.acknowledged.firstEntry().getValue());
    world.all.stream()
        .filter(each -> each.node != null)
        .forEach(each -> assertThat(keys(each).containsAll(expected)).as(each.name).isTrue());
  }

  private boolean isComplete() {
    var names = world.all.stream().map(each -> each.name).distinct().sorted().toList();
    var running = world.all.stream().filter(each -> each.node != null).toList();
    return !world.acknowledged.isEmpty()
        && world.all.stream().allMatch(each -> each.empty == null)
        && running.stream().map(each -> each.name).sorted().toList().equals(names)
        && running.stream()
            .map(each -> Objects.requireNonNull(each.node).defaultShard().stateMachine().members())
            .allMatch(members ->
                members.stream().noneMatch(Member::learner)
                    && members.stream().map(Member::name).sorted().toList().equals(names));
  }

  private Set<String> keys(Machine machine) {
    var found = new ArrayList<HashSet<String>>();
    Objects.requireNonNull(machine.node)
        .defaultShard()
        .range(
            RangeQuery.of(new Span(Bytes.of("\0"), Bytes.of("\0"))),
            false,
            Reply.from(
                answer -> {
                  found.add(new HashSet<>());
                  answer.value().pairs().forEach(pair -> found.getFirst().add(pair.key().toUtf8()));
                },
                failure -> {
                  throw failure;
                }));
    assertThat(world.simulation.runUntil(() -> !found.isEmpty(), Duration.ofSeconds(30))).isTrue();
    return found.getFirst();
  }
}
