package io.concordkv.sim.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.shadow.ReplicatorEpoch;
import io.concordkv.shadow.ShadowCopy;
import io.concordkv.shadow.ShadowDirection;
import io.concordkv.shadow.ShadowObstacle;
import io.concordkv.shadow.ShadowOperator;
import io.concordkv.shadow.ShadowReplicator;
import io.concordkv.shadow.ShadowStore;
import io.concordkv.shadow.SwitchRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/// A [MigrationWorld] whose operator makes no mistakes, and whose replicator lets a test change
/// something at a chosen step of a switch.
final class ScriptedMigration implements AutoCloseable {
  enum Step {
    /// The comparison of all keys, while clients still write.
    COMPARISON,
    /// The comparison of the counts, after the fence.
    COUNTS,
    /// The last copy of leases and users.
    LAST_ALIGNMENT
  }

  interface Command {
    void run(ShadowOperator operator, EtcdNetwork etcd) throws InterruptedException;
  }

  final List<String> story = new ArrayList<>();
  final MigrationWorld world = new MigrationWorld(1, story::add);
  final List<AlarmMember> keyspaceAlarms = new ArrayList<>();

  /// Changes the status that the replicator sees.
  UnaryOperator<ShadowStatus.Builder> shown = status -> status;

  /// Whether the operator confirms each question.
  boolean consents = true;

  /// Runs before the operator confirms a question.
  Consumer<ShadowStore> whileAsked = _ -> {};

  private final MigrationCommands commands = new MigrationCommands(world);
  private final List<SimProcess> processes = new ArrayList<>();
  private Step chosen = Step.COMPARISON;
  private Consumer<ReplicatorEpoch> change = _ -> {};

  /// Starts a shadow of the first etcd.
  ScriptedMigration() {
    world.simulation.runFor(Duration.ofSeconds(3));
    commands.start();
    await(() -> world.report().getPhase() == Phase.FOLLOWING);
    takeOver();
  }

  /// The etcd that the shadow follows, or that follows it.
  EtcdModel etcd() {
    return world.cluster(world.report().getEtcdCluster());
  }

  static boolean isFenced(EtcdModel etcd) {
    return etcd.members.getFirst().isFenced();
  }

  void at(Step step, Consumer<ReplicatorEpoch> action) {
    chosen = step;
    change = action;
  }

  void await(BooleanSupplier condition) {
    assertThat(world.simulation.runUntil(condition, Duration.ofMinutes(2)))
        .as(() -> String.join("\n", story))
        .isTrue();
  }

  /// Requests the switch, and returns the result of the command.
  String switchOver(Duration maxPause) {
    return run(
        etcd(),
        (operator, etcd) ->
            new SwitchRequest(operator, maxPause, false).switchOver(Duration.ZERO, etcd::probe));
  }

  /// Switches, and leaves the old etcd running.
  void switchOver() {
    assertThat(switchOver(Duration.ofSeconds(30))).startsWith("INCOMPLETE");
    assertThat(world.isOpen()).isTrue();
    world.rollbackWanted = true;
  }

  /// Starts reverse replication into a new etcd, after the old one has stopped.
  void reverse() {
    world.old().members.forEach(EtcdModel.Server::stop);
    await(() -> world.report().getRunningMembersCount() == 0);
    commands.restoreAndReverse();
    await(() -> world.report().getReversed());
    takeOver();
  }

  /// Returns `OK`, or the outcome and the message of the command's obstacle.
  String run(EtcdModel target, Command command) {
    var process = process("operator");
    var terminal =
        new ShadowOperator.Terminal() {
          @Override
          public void say(String line) {
            process.log(line);
          }

          @Override
          public void confirm(String effect) {
            whileAsked.accept(keyspace(process));
            if (!consents) {
              throw new ShadowObstacle("declined: " + effect);
            }
          }
        };
    var operator = new ShadowOperator(process, keyspace(process), terminal);
    var result = new ArrayList<String>();
    var _ =
        process.start(
            "command",
            () -> {
              try {
                command.run(operator, network(process, target));
                result.add("OK");
              } catch (ShadowObstacle obstacle) {
                result.add(obstacle.outcome() + ": " + obstacle.getMessage());
              } catch (RuntimeException | InterruptedException failure) {
                result.add(failure.toString());
              }
            });
    await(() -> !result.isEmpty());
    return result.getFirst();
  }

  private void takeOver() {
    commands.killAll();
    replaceReplicator();
    long owner = world.status.getOwner();
    await(() -> world.status.getOwner() != owner);
  }

  void killReplicator() {
    processes.stream()
        .filter(process -> process.name().startsWith("replicator"))
        .forEach(process -> process.env.kill());
  }

  /// Runs `concord shadow reverse` again, in the background.
  void repeatReverse() {
    commands.reverse(etcd());
  }

  /// Kills the replicator, and starts one that has the hooks of this class.
  void replaceReplicator() {
    killReplicator();
    var process = process("replicator");
    var keyspace = keyspace(process);
    var target = etcd();
    var etcd = network(process, target);
    var copies =
        new ShadowCopy.Source() {
          @Override
          public ShadowCopy open(ReplicatorEpoch term) {
            return new HookedCopy(term, new CopyModel(term, keyspace, etcd));
          }

          @Override
          public void renewLeases() {
            target.renewedNanos = world.simulation.nanos();
          }
        };
    var replicator =
        new ShadowReplicator(process, new ShownStore(keyspace), etcd, copies, world.report());
    var _ =
        process.start(
            "replicator",
            () -> {
              try {
                replicator.run();
              } catch (RuntimeException | InterruptedException end) {
                process.log("ends: " + end);
              }
            });
  }

  private SimProcess process(String name) {
    processes.add(new SimProcess(world.simulation, name + processes.size(), world.story));
    return processes.getLast();
  }

  private SiteKeyspace keyspace(SimProcess process) {
    return new SiteKeyspace(process, world.site, _ -> false);
  }

  private EtcdNetwork network(SimProcess process, EtcdModel target) {
    var addresses = target.members.stream().map(EtcdModel.Server::address).toList();
    return new EtcdNetwork(process, world.clusters, addresses);
  }

  @Override
  public void close() {
    commands.killAll();
    processes.forEach(process -> process.env.kill());
    world.simulation.threads().bury();
  }

  private final class ShownStore implements ShadowStore {
    private final SiteKeyspace keyspace;

    ShownStore(SiteKeyspace keyspace) {
      this.keyspace = keyspace;
    }

    @Override
    public ShadowStatus status() {
      return shown.apply(keyspace.status().toBuilder()).build();
    }

    @Override
    public ShadowStatus apply(ShadowCommand command) {
      return shown.apply(keyspace.apply(command).toBuilder()).build();
    }

    @Override
    public List<AlarmMember> alarms() {
      return List.copyOf(keyspaceAlarms);
    }

    @Override
    public Failure classify(RuntimeException failure) {
      return keyspace.classify(failure);
    }
  }

  private final class HookedCopy implements ShadowCopy, ShadowDirection {
    private final ReplicatorEpoch term;
    private final CopyModel model;

    HookedCopy(ReplicatorEpoch term, CopyModel model) {
      this.term = term;
      this.model = model;
    }

    private void reach(Step step) {
      if (step == chosen) {
        var action = change;
        change = _ -> {};
        action.accept(term);
      }
    }

    @Override
    public void compareAll() {
      model.compareAll();
      reach(Step.COMPARISON);
    }

    @Override
    public void compareCounts(long revision) {
      model.compareCounts(revision);
      reach(Step.COUNTS);
    }

    @Override
    public void align(Care care) throws InterruptedException {
      if (care == Care.FINAL) {
        reach(Step.LAST_ALIGNMENT);
      }
      model.align(care);
    }

    @Override
    public ShadowDirection direction() {
      return this;
    }

    @Override
    public boolean await(long revision, Duration timeout) throws InterruptedException {
      return model.await(revision, timeout);
    }

    @Override
    public void sample() {}

    @Override
    public void report() {
      model.report();
    }

    @Override
    public void measure() {
      model.measure();
    }

    @Override
    public void copy() throws InterruptedException {
      model.copy();
    }

    @Override
    public long sourceRevision() {
      return model.sourceRevision();
    }

    @Override
    public void tick() {
      model.tick();
    }
  }
}
