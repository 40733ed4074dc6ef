package io.concordkv.cli.standby;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.client.site.StandbyClient;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.DetachRequest;
import io.concordkv.proto.v1.FailoverRequest;
import io.concordkv.proto.v1.FollowRequest;
import io.concordkv.proto.v1.PairStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Runs a second cluster as a copy of the first one, and changes their roles.
@Command(
    name = "standby",
    description = "Manage a standby cluster for disaster recovery: replication and failover",
    footer = {
      "",
      "The members of both clusters need --peer-cluster. Give --endpoints of one cluster only."
    },
    subcommands = {
      StandbyCommand.Show.class,
      StandbyCommand.Follow.class,
      StandbyCommand.Switchover.class,
      StandbyCommand.Failover.class,
      StandbyCommand.Lost.class,
      StandbyCommand.Verify.class,
      StandbyCommand.Detach.class
    })
public final class StandbyCommand {
  abstract static class OfPair extends ClientCommand {
    /// Longer than the longest fence.
    private static final Duration PATIENCE = Duration.ofHours(2);

    /// A client that waits for long commands. Its responding endpoints are those of one cluster.
    StandbyClient standby() {
      refuse(OutputFormat.FIELDS);
      var given = options().client(session()).withKeyspace("default");

      var clusters = new HashMap<List<Long>, List<Endpoint>>();
      ClientException failure = null;
      for (var endpoint : given.endpoints()) {
        // A login is valid in one cluster only.
        try (var member = ConcordClient.open(given.withEndpoints(List.of(endpoint)))) {
          clusters
              .computeIfAbsent(
                  identity(member, endpoint, given.endpoints().size() > 1), _ -> new ArrayList<>())
              .add(endpoint);
        } catch (ClientException silent) {
          failure = silent;
        }
      }
      if (clusters.isEmpty()) {
        throw Objects.requireNonNull(failure);
      } else if (clusters.size() > 1) {
        throw badArguments("--endpoints has members of several clusters: give those of one");
      }
      var one = given.withEndpoints(clusters.values().iterator().next());
      return session()
          .client(
              options().limitsCommands(session().environment())
                  ? one
                  : one.withCallTimeout(PATIENCE))
          .standby();
    }

    /// Clusters with equal settings have equal cluster ids, but other founding ids.
    private static List<Long> identity(ConcordClient member, Endpoint endpoint, boolean exact) {
      long cluster = member.maintenance().status(endpoint).getHeader().getClusterId();
      return List.of(cluster, exact ? member.standby().status().getFoundingId() : 0);
    }

    void print(PairStatus status) {
      print(status, 0);
    }

    void print(PairStatus status, long requestedFenceMillis) {
      pairPrinter().status(status, requestedFenceMillis);
      out().flush();
      status
          .getWarningsList()
          .forEach(each -> session().err().println("Warning: " + ShownText.of(each)));
    }

    StandbyPrinter pairPrinter() {
      return new StandbyPrinter(out(), format());
    }
  }

  abstract static class Confirmed extends OfPair {
    @Option(names = "--yes", description = "skip the confirmation prompt")
    boolean yes;

    void confirm(String effect) throws IOException {
      out().flush();
      if (!yes) {
        requireConsent(effect);
      }
    }
  }

  @Command(
      name = "status",
      description =
          "Print the role of this cluster, and the lag; exit with 1 if there is a problem")
  static final class Show extends OfPair {
    @Override
    public void run() {
      refuse(OutputFormat.FIELDS);
      var status =
          session().client(options().client(session()).withKeyspace("default")).standby().status();
      print(status);
      if (!status.getProblem().isEmpty()) {
        out().flush();
        throw new CommandFailure(
            ExitCode.ERROR,
            status.getWaiting()
                ? "this cluster serves no clients"
                : "standby replication has a problem");
      }
    }
  }

  @Command(
      name = "follow",
      description = "Make this empty cluster the standby of another one: NAME")
  static final class Follow extends OfPair {
    @Parameters(paramLabel = "NAME", description = "a name in --peer-cluster")
    private String peer = "";

    @Option(
        names = "--fence-after",
        paramLabel = "30s",
        description =
            "the primary stops after this long without its standby, to prevent split brain")
    private String fenceAfter = "0s";

    @Option(names = "--discard", description = "delete all data of this cluster")
    private boolean discard;

    @Option(
        names = "--plain",
        description = "store the data of an encrypted primary without encryption")
    private boolean plain;

    @Option(names = "--allow-open", description = "let the copy turn authentication off")
    private boolean allowOpen;

    @Override
    public void run() {
      var fence = GlobalOptions.duration("--fence-after", fenceAfter);
      var status =
          standby()
              .follow(
                  FollowRequest.newBuilder()
                      .setPeer(peer)
                      .setFenceMillis(fence.toMillis())
                      .setDiscard(discard)
                      .setPlain(plain)
                      .setAllowOpen(allowOpen)
                      .build());
      print(status, fence.toMillis());
    }
  }

  @Command(
      name = "switchover",
      description = "Swap the roles of primary and standby without data loss")
  static final class Switchover extends OfPair {
    @Override
    public void run() {
      print(standby().switchover());
    }
  }

  @Command(name = "failover", description = "Promote this standby after the primary is lost")
  static final class Failover extends Confirmed {
    @Option(
        names = "--primary-is-stopped",
        description = "you have stopped all members of the primary; needed without a fence")
    private boolean primaryIsStopped;

    @Override
    public void run() throws IOException {
      var standby = standby();
      var request = FailoverRequest.newBuilder().setPrimaryIsStopped(primaryIsStopped).build();
      // A dry run would wait once more for a silent primary.
      pairPrinter()
          .possibleLoss(
              yes
                  ? standby.status()
                  : standby.failover(request.toBuilder().setDryRun(true).build()));
      confirm("Changes that this standby lacks are lost, and all watches start again.");
      print(standby.failover(request));
    }
  }

  @Command(
      name = "lost",
      description = "List this former primary's changes that were lost in a failover")
  static final class Lost extends OfPair {
    @Override
    public void run() {
      var loss = standby().lost();
      pairPrinter().lost(loss);
      if (loss.getUnknownKeyspacesCount() > 0) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "the list may be incomplete. Save this cluster with `concord backup save --allow-stale` before you discard its data");
      }
    }
  }

  @Command(
      name = "verify",
      description = "Compare the keys of this standby with those of its primary")
  static final class Verify extends OfPair {
    @Override
    public void run() {
      var result = standby().verify();
      pairPrinter().comparisons(result);
      if (result.getShardsList().stream().anyMatch(shard -> !shard.getEqual())) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "the standby differs. Check standby status first: the primary may be the one that has lost data. For a new copy, take this cluster out of the load balancer, run standby detach --both-writable here, and then standby follow PRIMARY --discard");
      }
      out().flush();
      session().err().println("note: users and leases were not compared");
    }
  }

  @Command(
      name = "detach",
      description = "Stop replication; a standby becomes an independent cluster")
  static final class Detach extends Confirmed {
    @Option(
        names = "--standby-is-stopped",
        description = "you have stopped all members of the standby, so it cannot take over")
    private boolean standbyIsStopped;

    @Option(
        names = "--allow-open",
        description = "open copied keyspaces, although their users are not copied yet")
    private boolean allowOpen;

    @Option(
        names = "--both-writable",
        description = "accept writes here, although the primary does or may; their data diverges")
    private boolean bothWritable;

    @Override
    public void run() throws IOException {
      var standby = standby();
      confirm(
          "Replication and fencing stop. This cluster then accepts writes, whatever the other one does.");
      print(
          standby.detach(
              DetachRequest.newBuilder()
                  .setStandbyIsStopped(standbyIsStopped)
                  .setAllowOpen(allowOpen)
                  .setBothWritable(bothWritable)
                  .build()));
    }
  }
}
