package io.concordkv.cli.maintenance;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.TextTable;
import io.concordkv.client.ClientException;
import io.concordkv.client.inspection.InspectionClient;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.proto.v1.DescribeUpgradeResponse;
import io.concordkv.proto.v1.DescribeUpgradeResponse.State;
import io.concordkv.proto.v1.MemberFormat;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/// Shows and finalizes an upgrade.
@Command(
    name = "upgrade",
    description = "Show or finalize an upgrade to a new release",
    subcommands = {UpgradeCommand.Status.class, UpgradeCommand.Finalize.class})
public final class UpgradeCommand {
  abstract static class UpgradeStep extends ClientCommand {
    <A> A call(Function<InspectionClient, A> call) {
      refuse(OutputFormat.FIELDS, OutputFormat.PROTOBUF);
      try {
        return call.apply(
            session().client(options().client(session()).withKeyspace("default")).inspection());
      } catch (ClientException.Rejected refused) {
        if (refused.isUnsupported()) {
          throw new CommandFailure(
              ExitCode.ERROR,
              refused.endpoint()
                  + " runs etcd, which has no `concord upgrade`: name a ConcordKV member with --endpoints");
        }
        throw refused;
      }
    }
  }

  @Command(
      name = "status",
      description =
          "Print the data format of each member, whether a rollback is possible, and the next step")
  static final class Status extends UpgradeStep {
    @Override
    public void run() {
      var upgrade = call(InspectionClient::upgrade);
      if (format() == OutputFormat.JSON) {
        out().line(json(upgrade));
        return;
      }
      out().line(summary(upgrade)).line("");
      var table = new TextTable("name", "id", "format", "holds upgrade");
      for (var member : upgrade.getMembersList()) {
        boolean silent = member.getFormat() == 0;
        table.row(
            member.getName(),
            GoText.hexId(member.getId()),
            silent ? "no answer" : member.getFormat(),
            silent ? "" : member.getHolds() ? "yes" : "no");
      }
      table.print(out());
      if (upgrade.getState() != State.FINALIZED) {
        out().line("").line("Next: " + ShownText.of(nextStep(upgrade)));
      }
    }

    private static boolean allowsRollback(DescribeUpgradeResponse upgrade) {
      return upgrade.getState() == State.INCOMPLETE || upgrade.getState() == State.READY;
    }

    private static String summary(DescribeUpgradeResponse upgrade) {
      if (upgrade.getState() == State.FOUNDING) {
        return "The cluster is new, and needs no finalization.";
      }
      return allowsRollback(upgrade)
          ? "The upgrade to %s is not finalized. A rollback to %s is possible."
              .formatted(
                  ClusterFeature.describeFormat(upgrade.getNewestFormat()),
                  ClusterFeature.describeFormat(
                      Math.max(upgrade.getFormat(), ClusterFeature.OLDEST_PEER.format())))
          : "The cluster is finalized at %s. No rollback is possible to older formats."
              .formatted(ClusterFeature.describeFormat(upgrade.getFormat()));
    }

    private static String nextStep(DescribeUpgradeResponse upgrade) {
      var behind =
          upgrade.getMembersList().stream()
              .filter(member -> member.getFormat() < upgrade.getNewestFormat())
              .map(MemberFormat::getName)
              .collect(Collectors.joining(", "));
      var automatic =
          upgrade.getMembersList().stream().anyMatch(MemberFormat::getHolds)
              ? ""
              : " No reachable member has --auto-finalize-upgrades=false, so the upgrade may then finalize itself.";
      return switch (upgrade.getState()) {
        case FINALIZED, UNRECOGNIZED -> "";
        case FOUNDING -> "Start a majority of the initial members with this release.";
        case INCOMPLETE ->
            "Start %s with the new release. Stop each only after `concord member can-stop NAME` succeeds.%s"
                .formatted(behind, automatic);
        case READY -> "Run `concord upgrade finalize` to keep this release. It cannot be undone.";
      };
    }

    private static String json(DescribeUpgradeResponse upgrade) {
      var json = new JsonText().open('{');
      json.name("state").string(upgrade.getState().name().toLowerCase(Locale.ROOT));
      json.name("format").raw(upgrade.getFormat());
      json.name("newest_format").raw(upgrade.getNewestFormat());
      json.name("rollback_possible").raw(allowsRollback(upgrade));
      json.name("next_step").string(nextStep(upgrade));
      json.name("members").open('[');
      for (var member : upgrade.getMembersList()) {
        json.open('{').name("name").string(member.getName());
        json.name("id").string(GoText.hexId(member.getId()));
        json.name("format").raw(member.getFormat());
        json.name("holds").raw(member.getHolds()).close('}');
      }
      return json.close(']').close('}').toString();
    }
  }

  @Command(
      name = "finalize",
      description = {
        "Let the cluster write the data format of the new release",
        "It cannot be undone: older releases then refuse the data. All members must be up and upgraded."
      })
  static final class Finalize extends UpgradeStep {
    @Override
    public void run() {
      var result = call(InspectionClient::finalizeUpgrade);
      if (format() == OutputFormat.JSON) {
        var json = new JsonText().open('{').name("format").raw(result.getFormat());
        out().line(json.name("changed").raw(result.getChanged()).close('}').toString());
      } else if (result.getChanged()) {
        out()
            .line(
                "Finalized the upgrade to %s. This cannot be undone: older releases cannot open the data."
                    .formatted(ClusterFeature.describeFormat(result.getFormat())));
      } else {
        out()
            .line(
                "The cluster is already finalized at %s."
                    .formatted(ClusterFeature.describeFormat(result.getFormat())));
      }
    }
  }
}
