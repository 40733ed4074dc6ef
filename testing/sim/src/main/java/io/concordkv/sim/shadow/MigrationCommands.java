package io.concordkv.sim.shadow;

import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.shadow.FenceSentry;
import io.concordkv.shadow.ForcedRollback;
import io.concordkv.shadow.KeyspaceReopening;
import io.concordkv.shadow.ReplicatorEpoch;
import io.concordkv.shadow.ShadowCopy;
import io.concordkv.shadow.ShadowHost;
import io.concordkv.shadow.ShadowObstacle;
import io.concordkv.shadow.ShadowOperator;
import io.concordkv.shadow.ShadowReplicator;
import io.concordkv.shadow.ShadowReports;
import io.concordkv.shadow.SwitchRequest;
import io.concordkv.shadow.WayBack;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Runs each command of `concord shadow` as a process, and checks its result.
final class MigrationCommands {
  private final MigrationWorld world;
  final List<Running> running = new ArrayList<>();
  int succeeded;

  /// The operator always types the same `switch`.
  private final @Nullable Duration wait;

  private int processes;

  record Running(String command, SimProcess process, ShadowHost.Task task) {}

  private interface Body {
    void run(ShadowOperator operator, SiteKeyspace keyspace, EtcdNetwork etcd)
        throws InterruptedException;
  }

  private record Consenting(SimProcess process) implements ShadowOperator.Terminal {
    @Override
    public void say(String line) {
      process.log(line);
    }

    @Override
    public void confirm(String effect) {
      process.log(effect);
    }
  }

  MigrationCommands(MigrationWorld world) {
    this.world = world;
    wait = world.random.nextBoolean() ? null : Duration.ofSeconds(world.random.nextInt(3) * 5L);
  }

  /// All addresses, or one, or an alias.
  private List<String> addresses(EtcdModel etcd) {
    var all = etcd.members.stream().map(EtcdModel.Server::address).toList();
    return world.any(
        List.of(all, List.of(world.any(all)), List.of(EtcdNetwork.ALIAS + world.any(all))));
  }

  private void run(String command, EtcdModel target, Body body) {
    var process = new SimProcess(world.simulation, command + processes++, world.story);
    var keyspace = new SiteKeyspace(process, world.site, world::losesResponse);
    var etcd = new EtcdNetwork(process, world.clusters, addresses(target));
    process.log("starts with " + etcd.addresses());
    var task =
        process.start(
            command,
            () -> {
              try {
                body.run(
                    new ShadowOperator(process, keyspace, new Consenting(process)), keyspace, etcd);
                process.log("exits with 0");
                world.simulation.reached("shadow/" + command);
                succeeded++;
              } catch (ShadowObstacle obstacle) {
                process.log(obstacle.outcome() + ": " + obstacle.getMessage());
                world.simulation.reached("shadow/" + command + "/" + obstacle.outcome());
              } catch (RuntimeException failure) {
                process.log("fails: " + process.describe(failure));
              } catch (InterruptedException signal) {
                process.log("stops");
              }
              kill(process);
            });
    running.add(new Running(command, process, task));
  }

  void kill(SimProcess process) {
    process.env.kill();
    running.removeIf(each -> each.process.equals(process));
  }

  void killAll() {
    List.copyOf(running).forEach(each -> kill(each.process));
  }

  long count(String command) {
    return running.stream().filter(each -> each.command.equals(command)).count();
  }

  private EtcdModel current() {
    return world.cluster(world.report().getEtcdCluster());
  }

  private void follow(SiteKeyspace keyspace, EtcdNetwork etcd, ShadowReport begun)
      throws InterruptedException {
    var copies =
        new ShadowCopy.Source() {
          @Override
          public ShadowCopy open(ReplicatorEpoch term) {
            return new CopyModel(term, keyspace, etcd);
          }

          @Override
          public void renewLeases() {
            var _ =
                etcd.call(member -> {
                  world.checkRenewal(member.cluster(), keyspace.process());
                  member.cluster().renewedNanos = world.simulation.nanos();
                  return member;
                });
          }
        };
    new ShadowReplicator(keyspace.process(), keyspace, etcd, copies, begun).run();
  }

  void start() {
    var source = current();
    run(
        "start",
        source,
        (operator, keyspace, etcd) -> {
          var report =
              keyspace
                  .update(edit -> edit.start(operator.host(), etcd, source.id, false))
                  .getReport();
          if (report.getReversed() || report.getEtcdCluster() != source.id) {
            throw new ShadowObstacle("the keyspace does not follow this etcd");
          }
          follow(keyspace, etcd, report);
        });
  }

  void reverse(EtcdModel target) {
    run(
        "reverse",
        target,
        (operator, keyspace, etcd) -> {
          var checks =
              new WayBack.Checks() {
                @Override
                public ResponseHeader await() throws InterruptedException {
                  return world.report().getReversed()
                          && target.members.stream().noneMatch(each -> each.running)
                      ? FenceSentry.during(operator, etcd, () -> awaitStart(operator.host(), etcd))
                      : etcd.header();
                }

                @Override
                public void compare(long revision) {
                  if (Collections.indexOfSubList(
                          etcd.call(member -> List.copyOf(member.cluster().keys)),
                          keyspace.keys(revision))
                      != 0) {
                    throw new ShadowObstacle("etcd is not a copy of the keyspace");
                  }
                }
              };
          follow(keyspace, etcd, new WayBack(operator, etcd, checks).begin());
        });
  }

  /// The operator gives up after half a minute.
  private static ResponseHeader awaitStart(ShadowHost host, EtcdNetwork etcd)
      throws InterruptedException {
    for (long since = host.nanos(); !host.hasPassed(since, Duration.ofSeconds(30)); ) {
      try {
        return etcd.header();
      } catch (SimProcess.NoResponse notYet) {
        host.sleep(Duration.ofMillis(250));
      }
    }
    return etcd.header();
  }

  /// Restores a snapshot of the keyspace into a new etcd.
  void restoreAndReverse() {
    run("restore", current(), (_, keyspace, _) -> reverse(world.addCluster(keyspace.keys())));
  }

  private SwitchRequest request(ShadowOperator operator) {
    return new SwitchRequest(
        operator, Duration.ofSeconds(world.random.nextInt(5) == 0 ? 1 : 30), false);
  }

  void switchOver() {
    run(
        "switch",
        current(),
        (operator, keyspace, etcd) -> {
          request(operator).switchOver(wait, etcd::probe);
          long nanos = world.simulation.nanos();
          world.checkStopped();
          world.checkComplete(keyspace.keys(keyspace.status().getRevision()), nanos, "switch");
        });
  }

  void rollBack() {
    world.rollbackWanted = true;
    run(
        "rollback",
        current(),
        (operator, _, _) -> {
          request(operator).rollBack();
          returned("rollback");
        });
  }

  /// A command that was frozen may report a rollback that has been undone since.
  private void returned(String command) {
    if (ShadowReports.hasReturned(world.report())) {
      world.checkComplete(current().keys, world.returnedNanos, command);
      world.expose(current());
    }
  }

  void force() {
    var target = current();
    world.rollbackWanted = true;
    world.forced = true;
    run(
        "force",
        target,
        (operator, keyspace, etcd) -> {
          try {
            new ForcedRollback(
                    operator,
                    etcd,
                    true,
                    revision ->
                        Collections.indexOfSubList(target.keys, keyspace.keys(revision)) != 0)
                .run();
            returned("rollback --force");
          } catch (ShadowObstacle obstacle) {
            if (obstacle.outcome() == ShadowObstacle.Outcome.INCOMPLETE) {
              world.expose(target);
            }
            throw obstacle;
          }
        });
  }

  void reopen() {
    run(
        "reopen",
        current(),
        (operator, _, etcd) -> new KeyspaceReopening(operator, etcd, () -> {}).run());
  }

  void abort() {
    run("abort", current(), (operator, _, _) -> operator.abort());
  }

  void reload() {
    run("reload", current(), (operator, _, _) -> operator.reload());
  }

  void acknowledge() {
    run("acknowledge", current(), (operator, _, _) -> operator.acknowledge());
  }
}
