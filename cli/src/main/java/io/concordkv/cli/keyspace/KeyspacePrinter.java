package io.concordkv.cli.keyspace;

import io.concordkv.base.text.Periods;
import io.concordkv.cli.print.FieldsText;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.JsonText;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.ListKeyspacesResponse;
import io.concordkv.proto.v1.Shard;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Prints keyspaces.
///
/// @param names asks the cluster for the names of its members
record KeyspacePrinter(ResultOutput out, OutputFormat format, Supplier<MemberNames> names) {
  /// One line for each keyspace.
  void list(List<Keyspace> keyspaces) {
    if (format == OutputFormat.SIMPLE) {
      keyspaces.forEach(keyspace -> out.line(keyspace.getName()));
    } else {
      details(keyspaces);
    }
  }

  void details(List<Keyspace> keyspaces) {
    switch (format) {
      case SIMPLE, FIELDS -> {
        var members = names.get();
        keyspaces.forEach(keyspace -> fields(keyspace, members));
      }
      case JSON -> out.line(JsonText.of(message(keyspaces)));
      case PROTOBUF -> out.bytes(message(keyspaces).toByteString());
      case TABLE -> table(keyspaces);
    }
  }

  private static ListKeyspacesResponse message(List<Keyspace> keyspaces) {
    return ListKeyspacesResponse.newBuilder().addAllKeyspaces(keyspaces).build();
  }

  private void fields(Keyspace keyspace, MemberNames members) {
    var settings = keyspace.getSettings();
    var fields =
        new FieldsText(out, false)
            .quoted("Name", keyspace.getName())
            .unsigned("ID", keyspace.getId())
            .raw("Replicas", replicas(keyspace))
            .raw("Copies", keyspace.getCopies())
            .raw("WantedCopies", keyspace.getWantedCopies())
            .raw("QuotaBytes", settings.getQuotaBytes())
            .raw("UsedBytes", keyspace.getUsedBytes())
            .raw("LimitBytes", keyspace.getLimitBytes())
            .raw("UsedPercent", keyspace.getUsedPercent())
            .quoted("Alarms", alarms(keyspace))
            .raw("Transactions", settings.getTransactions())
            .raw("Closed", settings.getClosed())
            .raw("Closing", keyspace.getClosing())
            .raw("Leaderless", keyspace.getLeaderless());
    if (settings.hasRateLimit() || settings.hasRateLimitReportOnly()) {
      fields
          .raw("RateLimit", settings.getRateLimit())
          .quoted("RateLimitMode", RateLimitOptions.mode(settings));
    }
    if (settings.hasIdempotencyRetentionSeconds()) {
      fields.quoted(
          "IdempotencyRetention", Periods.format(1000 * settings.getIdempotencyRetentionSeconds()));
    }
    if (keyspace.hasPartitioning()) {
      fields.quoted("By", HashedKeys.text(keyspace.getPartitioning()));
    }
    if (settings.hasDatacenters() || settings.hasLeaderIn()) {
      fields
          .quoted("Datacenters", String.join(",", settings.getDatacenters().getNamesList()))
          .quoted("LeaderIn", String.join(",", settings.getLeaderIn().getNamesList()));
    }
    for (var shard : keyspace.getShardsList()) {
      fields
          .unsigned("Shard", shard.getId())
          .quoted("Members", members(shard))
          .quoted("MemberNames", members.names(shard.getPlacementList()));
    }
  }

  private void table(List<Keyspace> keyspaces) {
    var table =
        new TextTable(
            "name",
            "id",
            "shards",
            "replicas",
            "quota bytes",
            "leaderless",
            "copies",
            "used bytes",
            "used",
            "alarms");
    for (var keyspace : keyspaces) {
      table.row(
          keyspace.getName(),
          Integer.toUnsignedString(keyspace.getId()),
          keyspace.getShardsCount(),
          replicas(keyspace),
          keyspace.getSettings().getQuotaBytes(),
          keyspace.getLeaderless(),
          PlacementPrinter.copies(keyspace.getCopies(), keyspace.getWantedCopies()),
          keyspace.getUsedBytes(),
          keyspace.getLimitBytes() == 0 ? "" : keyspace.getUsedPercent() + "%",
          alarms(keyspace));
    }
    table.print(out);
  }

  static String alarms(Keyspace keyspace) {
    return String.join(",", keyspace.getAlarmsList());
  }

  private static String replicas(Keyspace keyspace) {
    int wanted = keyspace.getSettings().getReplicas();
    return wanted == 0 ? "all" : String.valueOf(wanted);
  }

  private static String members(Shard shard) {
    return shard.getPlacementList().stream().map(GoText::hexId).collect(Collectors.joining(","));
  }
}
