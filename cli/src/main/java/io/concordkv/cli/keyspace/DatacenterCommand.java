package io.concordkv.cli.keyspace;

import io.concordkv.cli.print.FieldsText;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.GoText;
import io.concordkv.proto.v1.Datacenter;
import io.concordkv.proto.v1.DatacenterMember;
import io.concordkv.proto.v1.ListDatacentersResponse;
import java.util.Locale;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;

/// Shows the sites of a stretched cluster.
@Command(
    name = "datacenter",
    description = "Show the sites of a cluster, and the effect of their loss",
    footer = {
      "",
      "A member gets its site with --node-labels=datacenter=NAME, or concord node label."
    },
    subcommands = DatacenterCommand.ListAll.class)
public final class DatacenterCommand {
  private static final int MAX_NAMED = 5;

  @Command(
      name = "list",
      description = "List members, round trips, and the keyspaces that need each datacenter")
  static final class ListAll extends OfPlacement {
    @Override
    public void run() {
      requireNoArguments();
      var all = placement().datacenters();
      switch (format()) {
        case JSON, PROTOBUF ->
            placementPrinter()
                .message(ListDatacentersResponse.newBuilder().addAllDatacenters(all).build());
        case FIELDS -> all.forEach(this::fields);
        case SIMPLE, TABLE -> {
          var table =
              new TextTable("datacenter", "members", "round trip", "leaders", "its loss stops");
          all.forEach(site ->
              table.row(
                  site.getName().isEmpty() ? "(no label)" : site.getName(),
                  members(site),
                  roundTrip(site),
                  site.getLeaders(),
                  dependents(site)));
          table.print(out());
          if (all.stream().allMatch(site -> site.getDependentKeyspacesCount() == 0)) {
            tell("All keyspaces survive the loss of any one datacenter.");
          }
        }
      }
    }

    private void fields(Datacenter site) {
      new FieldsText(out(), false)
          .quoted("Name", site.getName())
          .quoted("Members", members(site))
          .quoted("RoundTrip", roundTrip(site))
          .raw("Leaders", site.getLeaders())
          .quoted("DependentKeyspaces", String.join(",", site.getDependentKeyspacesList()));
    }
  }

  private static String members(Datacenter site) {
    return site.getMembersList().stream()
        .map(member ->
            (member.getName().isEmpty() ? GoText.hexId(member.getId()) : member.getName())
                + (member.getWitness() ? " (witness)" : "")
                + (member.hasRoundTripMicros() ? "" : " (silent)"))
        .sorted()
        .collect(Collectors.joining(", "));
  }

  private static String roundTrip(Datacenter site) {
    return site.getMembersList().stream()
        .filter(DatacenterMember::hasRoundTripMicros)
        .map(DatacenterMember::getRoundTripMicros)
        .min(Long::compare)
        .map(micros -> micros == 0 ? "local" : String.format(Locale.ROOT, "%.1f ms", micros / 1e3))
        .orElse("no answer");
  }

  private static String dependents(Datacenter site) {
    var names = site.getDependentKeyspacesList();
    if (names.size() > MAX_NAMED) {
      return String.join(", ", names.subList(0, MAX_NAMED))
          + " and "
          + (names.size() - MAX_NAMED)
          + " more";
    }
    return names.isEmpty() ? "nothing" : String.join(", ", names);
  }
}
