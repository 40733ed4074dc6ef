package io.concordkv.sim.shadow;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.InvariantError;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.shadow.ShadowReports;
import io.concordkv.sim.engine.EngineReport;
import io.concordkv.sim.engine.EngineSim;
import io.concordkv.sim.violation.Violation;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// One seed: an operator follows the runbook of a migration, and makes mistakes in between. Each
/// seed has its own kinds of mistakes and faults.
public final class ShadowRun {
  private static final int STEPS = 40;

  private enum Mishap {
    SWITCH,
    ROLLBACK,
    ABORT,
    RELOAD,
    ACKNOWLEDGE,
    REOPEN,
    FORCE,
    SPARE,
    REVERSE_TO_OLD,
    REVERSE_TO_NEW,
    KILL,
    TERMINATE,
    FREEZE,
    CUT,
    CONCORD_OUTAGE,
    DISARM,
    DISARM_NOSPACE,
    TOGGLE_NOSPACE,
    COMPACT,
    STOP_MEMBER,
    START_MEMBER,
    RESTART_MEMBERS,
    FREEZE_MEMBER,
    MOVE_MEMBER
  }

  private final MigrationWorld world;
  private final MigrationCommands commands;
  private final RandomGenerator random;
  private final boolean reuses;

  private ShadowRun(long seed, Consumer<String> story) {
    world = new MigrationWorld(seed, story);
    commands = new MigrationCommands(world);
    random = world.random;
    reuses = random.nextInt(3) == 0;
  }

  /// Runs many seeds: `ShadowRun SEEDS`, as [EngineSim].
  public static void main(String[] arguments) throws InterruptedException {
    var marks =
        Stream.of(
            "switch",
            "switch/INCOMPLETE",
            "switch/REFUSED",
            "rollback",
            "rollback/INCOMPLETE",
            "force",
            "force/INCOMPLETE",
            "reopen/INCOMPLETE",
            "loss",
            "reuse");
    EngineSim.main(
        arguments,
        new EngineSim.Swarm(
            "shadow",
            "make sim-shadow",
            marks.map(each -> "shadow/" + each).toList(),
            (seed, _) -> run(seed, _ -> {}),
            (seed, _, story) -> run(seed, story)));
  }

  /// @param story gets a line for each step and each message of a command
  public static EngineReport run(long seed, Consumer<String> story) {
    var run = new ShadowRun(seed, story);
    var simulation = run.world.simulation;
    Violation violation = null;
    try {
      run.operate();
    } catch (Violation found) {
      violation = found;
    } catch (RuntimeException | InvariantError | CorruptionError failure) {
      violation = new Violation("shadow.crash", failure.toString(), failure);
    }
    run.commands.killAll();
    simulation.threads().bury();
    return new EngineReport(
        seed,
        "3." + run.world.clusters.getFirst().minor,
        simulation.trace(),
        simulation.nanos(),
        run.world.acknowledged.size(),
        0,
        run.commands.succeeded,
        0,
        simulation.marks(),
        violation);
  }

  private void operate() {
    var mishaps =
        Stream.of(Mishap.values())
            .filter(each -> each == Mishap.SWITCH || random.nextInt(3) == 0)
            .toList();
    pause(3);
    for (int step = 0; step < STEPS; step++) {
      if (world.status.getVersion() == 0 || random.nextInt(5) < 2) {
        proceed();
      } else {
        inflict(world.any(mishaps));
      }
      world.simulation.runFor(
          Duration.ofMillis(random.nextInt(world.any(List.of(300, 2000, 12_000)))));
    }
    heal();
  }

  private void pause(int seconds) {
    world.simulation.runFor(Duration.ofSeconds(seconds));
  }

  private void later(Runnable task) {
    world.simulation.world().after(Duration.ofMillis(random.nextInt(500, 12_000)), task);
  }

  private void follow() {
    if (world.report().getReversed()) {
      commands.reverse(world.cluster(world.report().getEtcdCluster()));
    } else {
      commands.start();
    }
  }

  private long replicators() {
    return commands.count(world.report().getReversed() ? "reverse" : "start");
  }

  /// The next step of the runbook.
  private void proceed() {
    var report = world.report();
    boolean switched = report.getPhase() == Phase.SWITCHED;
    var left =
        world.old().members.stream()
            .filter(
                each -> (each.running || each.restarting) && world.exposed.contains(each.address()))
            .toList();
    if (ShadowReports.hasReturned(report)) {
      commands.rollBack();
    } else if (replicators() == 0 && (!switched || report.getRunningMembersCount() > 0)) {
      follow();
    } else if (!ShadowReports.hasClients(report)) {
      world.old().members.forEach(this::start);
      commands.switchOver();
    } else if (!left.isEmpty()) {
      retire(left);
    } else if (switched && !report.getReversed() && random.nextInt(3) == 0) {
      commands.switchOver();
    } else if (switched && reuses && report.getLossesCount() == 0) {
      world.old().members.forEach(member -> move(member, 3379));
      commands.reverse(world.old());
    } else if (switched || report.getOpenDifferences() > 0) {
      commands.restoreAndReverse();
    } else if (random.nextBoolean()) {
      commands.rollBack();
    }
  }

  /// Mistakes cost most while the old members stop, so they are more frequent there.
  private void retire(List<EtcdModel.Server> left) {
    var first = world.any(left);
    if (left.size() > 1 && random.nextBoolean()) {
      stop(first);
    }
    for (var mishap :
        List.of(Mishap.KILL, Mishap.REVERSE_TO_OLD, Mishap.DISARM, Mishap.TOGGLE_NOSPACE)) {
      if (random.nextInt(3) == 0) {
        inflict(mishap);
        pause(random.nextInt(7));
      }
    }
    (random.nextBoolean() ? left : List.of(first)).forEach(this::stop);
  }

  private void inflict(Mishap mishap) {
    world.story.accept("operator: " + mishap);
    switch (mishap) {
      case SWITCH -> commands.switchOver();
      case ROLLBACK -> commands.rollBack();
      case ABORT -> commands.abort();
      case RELOAD -> commands.reload();
      case ACKNOWLEDGE -> commands.acknowledge();
      case REOPEN -> commands.reopen();
      case REVERSE_TO_OLD -> commands.reverse(world.old());
      case REVERSE_TO_NEW -> commands.restoreAndReverse();
      case FORCE -> force();
      case SPARE -> {
        if (replicators() < 2) {
          follow();
        }
      }
      case CONCORD_OUTAGE -> {
        world.site.stop();
        later(world.site::start);
      }
      case KILL, TERMINATE, FREEZE, CUT -> {
        if (!commands.running.isEmpty()) {
          hit(mishap, world.any(commands.running));
        }
      }
      default -> hit(mishap, world.any(world.old().members));
    }
  }

  private void force() {
    if (world.report().getReversed() || random.nextInt(5) == 0) {
      if (random.nextBoolean()) {
        world.site.stop();
        later(() -> later(world.site::start));
      }
      commands.force();
    }
  }

  private void hit(Mishap mishap, MigrationCommands.Running command) {
    var process = command.process();
    process.log("is hit");
    switch (mishap) {
      case KILL -> commands.kill(process);
      case TERMINATE -> command.task().interrupt();
      case FREEZE -> process.env.pause(Duration.ofMillis(random.nextInt(500, 12_000)));
      default -> {
        var machine =
            random.nextBoolean() ? world.site.name : world.any(world.old().members).machine;
        process.cut.add(machine);
        later(() -> process.cut.remove(machine));
      }
    }
  }

  private void hit(Mishap mishap, EtcdModel.Server member) {
    var etcd = member.cluster();
    switch (mishap) {
      case COMPACT ->
          etcd.compactRevision = member.acceptsPuts() ? etcd.revision() : etcd.compactRevision;
      case STOP_MEMBER -> stop(member);
      case START_MEMBER -> start(member);
      case MOVE_MEMBER ->
          move(
              member,
              ShadowReports.hasClients(world.report()) && member.port == 2379 ? 3379 : 2379);
      case RESTART_MEMBERS ->
          (random.nextBoolean() ? etcd.members : List.of(member))
              .stream().filter(each -> each.running).forEach(this::restart);
      case FREEZE_MEMBER -> {
        world.story.accept("freezes " + member.address());
        world.noteStop();
        member.frozen = member.running;
        later(() -> {
          if (member.frozen) {
            member.start();
          }
        });
      }
      default -> {
        if (member.serves()) {
          changeAlarms(mishap, etcd);
        }
      }
    }
  }

  /// A full disk and its remedy are no mistakes, so the fence must survive them.
  private static void changeAlarms(Mishap mishap, EtcdModel etcd) {
    if (mishap == Mishap.TOGGLE_NOSPACE) {
      var full =
          AlarmMember.newBuilder()
              .setAlarm(AlarmType.NOSPACE)
              .setMemberID(etcd.members.getFirst().id)
              .build();
      etcd.setAlarm(full, !etcd.alarms.contains(full));
      return;
    }
    for (var alarm : List.copyOf(etcd.alarms)) {
      if (mishap == Mishap.DISARM || alarm.getAlarm() == AlarmType.NOSPACE) {
        etcd.tampered = true;
        etcd.setAlarm(alarm, false);
      }
    }
  }

  private void stop(EtcdModel.Server member) {
    world.story.accept("stops " + member.address());
    world.noteStop();
    member.stop();
  }

  private void start(EtcdModel.Server member) {
    if (!member.running) {
      world.story.accept("starts " + member.address());
      world.startedNanos = world.simulation.nanos();
      member.start();
    }
  }

  private void restart(EtcdModel.Server member) {
    stop(member);
    member.restarting = true;
    later(() -> {
      if (member.restarting) {
        world.story.accept("restarts " + member.address());
        member.start();
      }
    });
  }

  private void move(EtcdModel.Server member, int port) {
    if (member.port != port) {
      stop(member);
      member.port = port;
      member.cluster().tampered |= world.exposed.contains(member.address());
    }
    start(member);
  }

  /// Without faults and with a replicator, exactly one store serves the clients.
  private void heal() {
    pause(25);
    world.story.accept("operator: heals");
    commands.killAll();
    world.clusters.forEach(etcd -> etcd.members.forEach(this::start));
    for (int round = 0; round < 5; round++) {
      if (replicators() == 0) {
        follow();
      }
      pause(5);
    }
    var report = world.report();
    var etcd = world.cluster(report.getEtcdCluster());
    boolean marked = !report.getEarlierMarkersList().containsAll(etcd.roles);
    if (report.getOldEtcd().getReused()) {
      world.simulation.reached("shadow/reuse");
    }
    if (world.isOpen()) {
      Violation.unless(
          !marked || !report.getReversed(),
          "shadow.forced",
          "the keyspace stays open after a forced rollback");
      checkFence();
      if (report.getReversed() && !etcd.equals(world.old())) {
        disarmWithoutWayBack(etcd);
      }
    } else if (!ShadowReports.hasReturned(report)) {
      Violation.unless(
          !report.getReversed() && etcd.members.stream().noneMatch(EtcdModel.Server::isFenced),
          "shadow.serves",
          "no store accepts writes");
    }
  }

  private void disarmWithoutWayBack(EtcdModel wayBack) {
    world.story.accept("operator: stops reverse replication, and disarms the old etcd");
    commands.killAll();
    wayBack.members.forEach(EtcdModel.Server::stop);
    changeAlarms(Mishap.DISARM, world.old());
    follow();
    pause(25);
    checkFence();
  }

  private void checkFence() {
    var report = world.report();
    Violation.unless(
        world.forced
            || world.writable().stream()
                .noneMatch(each ->
                    each.cluster().equals(world.old())
                        && report.getMemberAddressesList().contains(each.address())),
        "shadow.fence",
        "the fence is not restored");
  }
}
