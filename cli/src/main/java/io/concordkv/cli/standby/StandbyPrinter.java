package io.concordkv.cli.standby;

import com.google.protobuf.Message;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.ListLostResponse;
import io.concordkv.proto.v1.PairStatus;
import io.concordkv.proto.v1.StandbyShard;
import io.concordkv.proto.v1.VerifyStandbyResponse;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/// Prints the state of a primary and its standby.
record StandbyPrinter(ResultOutput out, OutputFormat format) {
  private boolean isForPeople() {
    return format != OutputFormat.JSON && format != OutputFormat.PROTOBUF;
  }

  private void print(Message message, Runnable forPeople) {
    if (isForPeople()) {
      forPeople.run();
    } else if (format == OutputFormat.JSON) {
      out.line(JsonText.of(message));
    } else {
      out.bytes(message.toByteString());
    }
  }

  /// @param requestedFenceMillis the fence that this standby has just asked for, or 0
  void status(PairStatus status, long requestedFenceMillis) {
    print(
        status,
        () -> {
          out.line("Role: " + status.getRole().name().toLowerCase(Locale.ROOT));
          if (status.getRole() != PairStatus.Role.ALONE) {
            pair(status, requestedFenceMillis);
          } else if (status.getWaiting()) {
            out.line("Problem: " + ShownText.of(status.getProblem()));
          }
        });
  }

  private void pair(PairStatus status, long requestedFenceMillis) {
    out.line("Generation: " + status.getGeneration());
    out.line(
        "Peer: "
            + ShownText.of(status.getPeer())
            + (status.hasSilentMillis()
                ? ", responded " + seconds(status.getSilentMillis()) + " ago"
                : ", no response yet"));
    if (status.getFenceMillis() > 0) {
      out.line("Fence: after " + seconds(status.getFenceMillis()));
    } else if (requestedFenceMillis > 0) {
      out.line(
          "Fence: after "
              + seconds(requestedFenceMillis)
              + " requested; `concord standby status` shows when the primary has confirmed it");
    } else {
      out.line("Fence: none");
    }
    if (status.getRole() == PairStatus.Role.STANDBY) {
      out.line("First copy: " + (status.getComplete() ? "complete" : "in progress"));
    }
    if (status.getRole() == PairStatus.Role.STANDBY || status.hasLagMillis()) {
      out.line("Lag: " + (status.hasLagMillis() ? seconds(status.getLagMillis()) : "unknown"));
    }
    if (!status.getProblem().isEmpty()) {
      out.line("Problem: " + ShownText.of(status.getProblem()));
    }
    shards(
        status,
        status.getShardsList().stream()
            .filter(shard ->
                format == OutputFormat.TABLE
                    || shard.getMissingChanges() > 0
                    || shard.getRevision() == 0)
            .toList());
  }

  void possibleLoss(PairStatus status) {
    if (isForPeople() && status.getShardsCount() > 0) {
      out.line("A failover keeps at least these revisions:");
      shards(status, status.getShardsList());
      out.line(
          "It loses the missing changes, and all that the primary has not reported"
              + (status.hasLagMillis()
                  ? ": at most those of the last " + seconds(status.getLagMillis()) + "."
                  : "."));
    }
  }

  private void shards(PairStatus status, List<StandbyShard> shards) {
    if (!shards.isEmpty()) {
      var table = new TextTable("keyspace", "shard", "revision", "missing changes");
      shards.forEach(shard ->
          table.row(
              shard.getKeyspace(),
              shard.getId(),
              shard.getRevision() == 0 ? "no copy" : Long.toString(shard.getRevision()),
              status.hasLagMillis() || shard.getMissingChanges() > 0
                  ? Long.toString(shard.getMissingChanges())
                  : "unknown"));
      table.print(out);
    }
  }

  void lost(ListLostResponse loss) {
    print(
        loss,
        () -> {
          if (loss.getChangesCount() > 0) {
            var table = new TextTable("keyspace", "shard", "revision", "time", "change");
            loss.getChangesList()
                .forEach(change ->
                    table.row(
                        change.getKeyspace(),
                        change.getShard() == 0 ? "" : change.getShard(),
                        change.getShard() == 0 ? "" : change.getRevision(),
                        change.getShard() == 0 ? "" : Instant.ofEpochMilli(change.getTimeMillis()),
                        ShownText.of(change.getSummary())));
            table.print(out);
          }
          out.line("Lost changes: " + loss.getTotal());
          for (var keyspace : loss.getUnknownKeyspacesList()) {
            // An entry with a remark has its own reason.
            out.line(
                keyspace.contains("(")
                    ? "Further losses are possible: " + keyspace
                    : "Further losses, which cannot be listed: " + keyspace);
          }
        });
  }

  void comparisons(VerifyStandbyResponse result) {
    print(
        result,
        () -> {
          var table = new TextTable("keyspace", "shard", "revision", "result");
          result
              .getShardsList()
              .forEach(each ->
                  table.row(
                      each.getKeyspace(),
                      each.getShard(),
                      each.getRevision(),
                      each.getEqual() ? "equal" : "DIFFERENT"));
          table.print(out);
        });
  }

  private static String seconds(long millis) {
    return String.format(Locale.ROOT, "%.1f s", millis / 1e3);
  }
}
