package io.concordkv.cli.shadow;

import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.v1.ShadowLatency;
import io.concordkv.proto.v1.ShadowNote;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.shadow.ShadowReports;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/// Prints the report of a shadow.
record ShadowPrinter(ResultOutput out, OutputFormat format) {
  static final String STANDBY_WARNING =
      "the standby cluster does not continue this shadow. A switchover is rejected; after a failover, the copy stays closed";

  void print(ShadowStatus status) {
    if (format == OutputFormat.JSON) {
      out.line(JsonText.of(status));
    } else if (format == OutputFormat.PROTOBUF) {
      out.bytes(status.toByteString());
    } else if (ShadowReports.isCopy(status)) {
      fact("State", "closed at revision " + status.getRevision());
      fact("Problem", status.getProblem());
    } else {
      facts(status);
      sides(status);
      notes("Differences", status.getReport().getDifferenceNotesList());
      notes("Events", status.getReport().getEventsList());
    }
  }

  private void facts(ShadowStatus status) {
    var report = status.getReport();
    fact("State", ShadowReports.phase(report));
    if (!status.getProblem().isEmpty()) {
      fact("Problem", status.getProblem());
    }
    if (status.getHasStandby() && !status.getMode().equals(ShadowMode.OPEN.name())) {
      fact("Warning", STANDBY_WARNING);
    }
    ShadowReports.warnings(report).forEach(warning -> fact("Warning", warning));
    if (!ShadowReports.doubts(status).isEmpty()
        && !status.getProblem().contains(ShadowReports.doubts(status))) {
      fact(
          ShadowReports.needsAcknowledgement(status) ? "Warning" : "Acknowledged",
          ShadowReports.doubts(status));
    }
    if (!ShadowReports.oldEtcd(status).isEmpty()) {
      fact("Old etcd", ShadowReports.oldEtcd(status));
    }
    fact("etcd", String.join(",", report.getEtcdEndpointsList()) + " " + report.getEtcdVersion());
    boolean switched = report.getPhase() == ShadowReport.Phase.SWITCHED;
    if (switched) {
      fact(
          "Switched",
          "%s at revision %d; %s"
              .formatted(
                  time(report.getSwitchedMillis()),
                  report.getSwitchedRevision(),
                  report.getForced()
                      ? "forced"
                      : "writes were stopped for " + report.getPauseMillis() + " ms"));
    } else {
      fact("Replicator", status.getOwner() == 0 ? "none" : report.getFollower());
    }
    if (report.getPhase() == ShadowReport.Phase.LOADING) {
      fact(
          "Snapshot",
          "%s of %s received; %d keys loaded"
              .formatted(
                  GoText.humanBytes(report.getReceivedBytes()),
                  GoText.humanBytes(report.getSnapshotBytes()),
                  status.getKeys()));
    } else {
      long end =
          switched
              ? report.getSwitchedMillis()
              : System.currentTimeMillis() - status.getAgeMillis();
      long seconds = Math.max(0, end - report.getFollowingSinceMillis()) / 1000;
      fact(
          "Followed",
          "%s, since %s; snapshots loaded: %d"
              .formatted(
                  GoText.duration(TimeUnit.SECONDS.toNanos(seconds)),
                  time(report.getFollowingSinceMillis()),
                  report.getBases()));
      if (!switched) {
        fact("Lag", status.getLagMillis() + " ms");
        fact(
            "Writes",
            "%d per second, at most %d; reverse replication copies about %d"
                .formatted(
                    report.getWriteRate(), report.getPeakWriteRate(), CopyRates.WAY_BACK_LIMIT));
      }
    }
    fact(
        "Checked",
        "%d revisions, and %d responses with %d keys"
            .formatted(
                report.getCheckedRevisions(),
                report.getComparedResponses(),
                report.getComparedKeys()));
    long open = report.getOpenDifferences();
    fact(
        "Differences",
        open == report.getDifferences()
            ? Long.toString(open)
            : (report.getReversed()
                    ? "%d, and %d outside this reverse replication"
                    : "%d, and %d before the last snapshot")
                .formatted(open, report.getDifferences() - open));
    if (!report.getReversed()) {
      fact("Users", status.getCopiesUsers() ? "those of etcd" : "those of the keyspace");
    }
  }

  private void fact(String name, String text) {
    out.line(name + ": " + ShownText.of(text.strip()));
  }

  private void sides(ShadowStatus status) {
    var report = status.getReport();
    var table = new TextTable("store", "revision", "size", "read median", "read p99");
    side(
        table,
        "etcd",
        report.getEtcdRevision(),
        report.getEtcdSizeBytes(),
        report.getEtcdLatency());
    side(
        table,
        "keyspace",
        status.getRevision(),
        status.getSizeBytes(),
        report.getKeyspaceLatency());
    table.print(out);
  }

  private static void side(
      TextTable table, String store, long revision, long sizeBytes, ShadowLatency latency) {
    table.row(
        store,
        Long.toString(revision),
        GoText.humanBytes(sizeBytes),
        millis(latency.getMedianMicros()),
        millis(latency.getP99Micros()));
  }

  private static String millis(long micros) {
    return micros == 0 ? "-" : String.format(Locale.ROOT, "%.1f ms", micros / 1e3);
  }

  private void notes(String title, List<ShadowNote> notes) {
    if (!notes.isEmpty()) {
      out.line(title + ":");
      notes.forEach(
          note -> out.line("  " + time(note.getTimeMillis()) + " " + ShownText.of(note.getText())));
    }
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
