package io.concordkv.cli.usage;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.maintenance.ClusterRootLogin;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.TextTable;
import io.concordkv.client.ClientException;
import io.concordkv.client.inspection.InspectionClient;
import io.concordkv.member.print.GoText;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.v1.FolderUsage;
import io.concordkv.proto.v1.ScanUsageRequest;
import io.concordkv.proto.v1.ScanUsageResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Prints the largest folders below a prefix.
@Command(
    name = "du",
    description = "Show the keys, live bytes and history of each folder, largest first",
    footer = {
      "",
      "A folder includes its subfolders. Bytes are those of keys and values, before compression.",
      "History is the overwritten and deleted data that a compaction removes."
    })
public final class DuCommand extends ClientCommand {
  private static final int MAX_DEPTH = 16;
  private static final int MAX_LIMIT = 10_000;
  private static final String FORMAT = "%12s  %10s  %10s  %s";
  private static final Comparator<FolderUsage> LARGEST_FIRST =
      Comparator.comparingLong((FolderUsage each) -> -each.getLiveBytes() - each.getHistoryBytes())
          .thenComparing(FolderUsage::getName, UsageScan.BY_BYTES);

  @Parameters(arity = "0..1", paramLabel = "PREFIX", description = "Default: all keys")
  private @Nullable String prefix;

  @Option(
      names = "--depth",
      paramLabel = "LEVELS",
      description = "Levels of folders, 0 to 16 (default: 1)")
  private @Nullable Integer depth;

  @Option(names = "--separator", paramLabel = "TEXT", description = "Folder separator (default: /)")
  private String separator = "/";

  @Option(
      names = "--limit",
      paramLabel = "COUNT",
      description = "Maximum number of folders, up to 10000 (default: 100)")
  private int limit = 100;

  @Option(
      names = "--kubernetes",
      description = "One row for each resource type; PREFIX is --etcd-prefix (default: /registry)")
  private boolean kubernetes;

  private long folders;
  private Duration pause = Duration.ZERO;

  @Override
  public void run() throws InterruptedException {
    refuse(OutputFormat.FIELDS, OutputFormat.PROTOBUF);
    var request = request();
    var largest = new TreeSet<>(LARGEST_FIRST);
    folders = 0;
    var inspection =
        session().client(ClusterRootLogin.ifNeeded(options().client(session()))).inspection();
    var summary =
        new UsageScan()
            .run(
                next -> page(inspection, next),
                request,
                folder -> {
                  if (!kubernetes || isResourceType(folder, request.getPrefix())) {
                    folders++;
                    largest.add(folder);
                    if (largest.size() > limit) {
                      largest.removeLast();
                    }
                  }
                });
    if (format() == OutputFormat.JSON) {
      printJson(largest, summary);
    } else {
      printRows(largest, summary.total());
    }
    out().flush();
    if (folders > limit) {
      session()
          .err()
          .println(
              "these are the largest %d of %d folders; --limit shows more"
                  .formatted(limit, folders));
    }
    if (summary.compacted()) {
      session()
          .err()
          .println("a compaction ran during the scan: the history includes some removed data");
    }
  }

  private ScanUsageRequest request() {
    if (limit < 1 || limit > MAX_LIMIT) {
      throw badArguments("--limit must be from 1 to " + MAX_LIMIT);
    } else if (depth != null && (depth < 0 || depth > MAX_DEPTH)) {
      throw badArguments("--depth must be from 0 to " + MAX_DEPTH);
    } else if (kubernetes && (depth != null || !separator.equals("/"))) {
      throw badArguments("--kubernetes chooses the folders itself: omit --depth and --separator");
    }
    var request = ScanUsageRequest.newBuilder().setSeparator(ByteText.encode(separator));
    if (kubernetes) {
      var root = prefix == null ? "/registry" : prefix;
      request.setPrefix(ByteText.encode(root.endsWith("/") ? root : root + "/")).setDepth(2);
    } else {
      request.setPrefix(ByteText.encode(prefix == null ? "" : prefix));
      request.setDepth(depth == null ? 1 : depth);
    }
    return request.build();
  }

  /// Most types are directly below the prefix. The others are below their API group, whose name has
  /// a dot, or below `services`.
  private static boolean isResourceType(FolderUsage folder, ByteString prefix) {
    var path = folder.getName().substring(prefix.size()).toStringUtf8();
    var first = path.substring(0, path.indexOf('/'));
    return folder.getDepth() == (first.contains(".") || first.equals("services") ? 2 : 1);
  }

  /// Pauses for as long as the previous page took, so the scan slows down on a busy member.
  private ScanUsageResponse page(InspectionClient inspection, ScanUsageRequest request)
      throws InterruptedException {
    Thread.sleep(pause);
    long startNanos = System.nanoTime();
    try {
      var page = inspection.scanUsage(request);
      // The first call also connects and logs in.
      pause =
          request.hasCursor() ? Duration.ofNanos(System.nanoTime() - startNanos) : Duration.ZERO;
      return page;
    } catch (ClientException.Rejected refused) {
      if (refused.errorName().equals("COMPACTED")) {
        throw new CommandFailure(
            ExitCode.ERROR,
            "a compaction has removed the revision of the scan; run it again, or scan a longer prefix");
      } else if (refused.isUnsupported()) {
        throw new CommandFailure(
            ExitCode.ERROR, refused.endpoint() + " runs etcd, which cannot sum folders");
      }
      throw refused;
    }
  }

  private void printRows(Collection<FolderUsage> largest, FolderUsage total) {
    var rows = new ArrayList<Object[]>();
    largest.forEach(folder -> rows.add(row(folder, name(folder))));
    rows.add(row(total, "total"));
    if (format() == OutputFormat.TABLE) {
      var table = new TextTable("keys", "live", "history", "folder");
      rows.forEach(table::row);
      table.print(out());
    } else {
      out().line(String.format(FORMAT, "KEYS", "LIVE", "HISTORY", "FOLDER"));
      rows.forEach(row -> out().line(String.format(FORMAT, row)));
    }
  }

  private static Object[] row(FolderUsage folder, String name) {
    var live = GoText.humanBytes(folder.getLiveBytes());
    return List.of(folder.getKeys(), live, GoText.humanBytes(folder.getHistoryBytes()), name)
        .toArray();
  }

  private static String name(FolderUsage folder) {
    return ShownText.of(ByteText.decode(folder.getName().toByteArray()));
  }

  private void printJson(Collection<FolderUsage> largest, UsageScan.Summary summary) {
    var json = new JsonText().open('{').name("revision").raw(summary.revision());
    json.name("compacted").raw(summary.compacted()).name("folder_count").raw(folders);
    json(json.name("total"), summary.total());
    json.name("folders").open('[');
    largest.forEach(folder -> json(json, folder));
    out().line(json.close(']').close('}').toString());
  }

  private static void json(JsonText json, FolderUsage folder) {
    json.open('{').name("name").string(folder.getName().toStringUtf8());
    if (!folder.getName().isValidUtf8()) {
      json.name("name_base64").base64(folder.getName());
    }
    json.name("depth").raw(folder.getDepth());
    json.name("keys").raw(folder.getKeys()).name("live_bytes").raw(folder.getLiveBytes());
    json.name("history_versions").raw(folder.getHistoryVersions());
    json.name("history_bytes").raw(folder.getHistoryBytes()).close('}');
  }
}
