package io.concordkv.sim.chaos;

import io.concordkv.base.real.RealDirectories;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;

/// `make bank`: transfers money between accounts in five keyspaces of four nodes, while nodes are
/// killed or isolated, replicas move, and keyspaces of dead nodes are dropped. One of the keyspaces
/// is sharded.
public final class BankRun {
  private static final int NODES = 4;
  private static final int REPLICAS = 3;
  private static final int CLIENTS = 4;
  private static final Duration PATIENCE = Duration.ofSeconds(3);
  private static final int MAX_PAUSE_MILLIS = 2000;

  /// The number of transfers that must succeed after each fault before the next one.
  private static final int PROGRESS = 10;

  private final Path directory;
  private final List<String> command;
  private final SplittableRandom chance;
  private final Duration duration;
  private final KeyspaceTransfers transfers = new KeyspaceTransfers();
  private final TreeMap<String, Integer> faults = new TreeMap<>();
  private int drops;
  private int rounds;
  private boolean killsLeaders;
  private volatile boolean over;

  /// Result of a run.
  ///
  /// @param transfers number of committed transfers
  /// @param refused reasons of transfers that were not executed, with their number
  /// @param views number of views of all accounts
  /// @param faults number of injected faults of each kind
  public record Report(
      int transfers,
      SortedMap<String, Integer> refused,
      int views,
      SortedMap<String, Integer> faults) {
    @Override
    public String toString() {
      return "%d transfers, not executed: %s, %d views with the same sum; %s"
          .formatted(transfers, refused, views, faults);
    }
  }

  /// @param directory for data and logs; its content is deleted
  /// @param command command that starts a node, without the flags added by the test
  public BankRun(Path directory, List<String> command, long seed, Duration duration) {
    this.directory = directory.toAbsolutePath();
    this.command = List.copyOf(command);
    this.chance = new SplittableRandom(seed);
    this.duration = duration;
  }

  /// @param arguments seconds, seed, directory, and the command that starts a node
  public static void main(String[] arguments) {
    if (arguments.length < 4) {
      System.err.println("usage: bank SECONDS SEED DIRECTORY COMMAND...");
      System.exit(2);
    }
    var seconds = Duration.ofSeconds(Long.parseLong(arguments[0]));
    long seed =
        arguments[1].isEmpty() ? System.nanoTime() & 0xFFFFFF : Long.parseLong(arguments[1]);
    var command = List.of(arguments).subList(3, arguments.length);
    try {
      System.out.println(
          "seed " + seed + ": " + new BankRun(Path.of(arguments[2]), command, seed, seconds).run());
    } catch (ChaosFailure | RuntimeException failure) {
      failure.printStackTrace();
      System.err.println("seed " + seed + " FAILED; data and logs are in " + arguments[2]);
      System.exit(1);
    }
    System.exit(0);
  }

  /// Runs the test. Throws [ChaosFailure] if a check fails; then the files stay.
  public Report run() {
    return run(_ -> {}, _ -> {});
  }

  /// Checks the sum and the receipts in a cluster that was restored from a run.
  public static void checkRestored(ConcordClient client) {
    new KeyspaceTransfers().check(client);
  }

  /// Runs the transfers under faults, with backups. Each second fault kills the member that runs
  /// the schedules.
  ///
  /// @param opened runs when the accounts exist, before the first transfer
  /// @param ended runs after the last transfer, before the cluster stops
  public Report runWithBackups(Consumer<ConcordClient> opened, Consumer<ConcordClient> ended) {
    killsLeaders = true;
    return run(opened, ended);
  }

  private Report run(Consumer<ConcordClient> opened, Consumer<ConcordClient> ended) {
    try {
      RealDirectories.deleteTree(directory);
      Files.createDirectories(directory);
      var report = runCluster(opened, ended);
      RealDirectories.deleteTree(directory);
      return report;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Report runCluster(Consumer<ConcordClient> opened, Consumer<ConcordClient> ended) {
    try (var cluster = new RealCluster(directory, NODES, command, null);
        var client = cluster.client(Duration.ofSeconds(10))) {
      cluster.start();
      transfers.open(client);
      opened.accept(client);
      var load = new ArrayList<Thread>();
      for (int i = 0; i < CLIENTS; i++) {
        load.add(client(cluster, i, chance.split()));
      }
      long begun = System.nanoTime();
      try {
        while (System.nanoTime() - begun < duration.toNanos() || faults.isEmpty()) {
          disturb(cluster, client);
          RealCluster.pause(chance.nextInt(MAX_PAUSE_MILLIS / 4, MAX_PAUSE_MILLIS));
          cluster.heal();
          int before = transfers.transfers();
          RealCluster.eventually(
              "transfers after " + faults, () -> transfers.transfers() >= before + PROGRESS);
        }
      } finally {
        cluster.heal();
        over = true;
        load.forEach(ChaosRun::join);
      }
      transfers.check(client);
      ended.accept(client);
      return new Report(transfers.transfers(), transfers.refused(), transfers.views(), faults);
    }
  }

  private Thread client(RealCluster cluster, int number, SplittableRandom own) {
    return Thread.ofPlatform()
        .daemon()
        .name("bank-client-" + number)
        .start(() -> {
          try (var client = cluster.client(PATIENCE, number)) {
            for (int count = 0; !over; count++) {
              transfers.act(client, own, number + "-" + count);
            }
          }
        });
  }

  private void disturb(RealCluster cluster, ConcordClient client) {
    if (killsLeaders && rounds++ % 2 == 0) {
      RealCluster.eventually("a leader", () -> killLeader(cluster, client));
      return;
    }
    int victim = chance.nextInt(cluster.size());
    switch (chance.nextInt(7)) {
      case 0, 1 -> {
        note("kill");
        cluster.node(victim).kill();
        if (chance.nextBoolean()) {
          cluster.start(victim);
        }
      }
      case 2 -> {
        note("isolate");
        for (int other = 0; other < cluster.size(); other++) {
          if (other != victim) {
            cluster.link(other, victim).close(true);
            cluster.link(victim, other).close(true);
          }
        }
      }
      case 3, 4 -> move(cluster, client);
      default ->
          note(
              new DeadKeyspaceDrop(cluster, transfers, "transient-" + ++drops).run(client, chance));
    }
  }

  private boolean killLeader(RealCluster cluster, ConcordClient client) {
    try {
      long leader = client.placement().shards().getFirst().getLeader();
      for (int i = 0; i < cluster.size(); i++) {
        if (cluster.id(i) == leader) {
          note("kill leader");
          cluster.node(i).kill();
          return true;
        }
      }
      return false;
    } catch (ClientException notNow) {
      return false;
    }
  }

  /// Moves the replicas of one keyspace to other nodes.
  private void move(RealCluster cluster, ConcordClient client) {
    var keyspace =
        KeyspaceTransfers.KEYSPACES.get(chance.nextInt(KeyspaceTransfers.KEYSPACES.size()));
    int without = chance.nextInt(cluster.size());
    var members = new ArrayList<Long>();
    for (int i = 0; i < cluster.size() && members.size() < REPLICAS; i++) {
      if (i != without) {
        members.add(cluster.id(i));
      }
    }
    try {
      var _ = client.keyspaces().place(keyspace, members);
      note("move");
    } catch (ClientException notNow) {
      // The default keyspace may have no leader at the moment.
    }
  }

  private void note(String fault) {
    faults.merge(fault, 1, Integer::sum);
  }
}
