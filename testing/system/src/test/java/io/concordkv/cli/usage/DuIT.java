package io.concordkv.cli.usage;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.v1.FolderUsage;
import io.concordkv.proto.v1.ScanUsageRequest;
import io.concordkv.proto.v1.UsageCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

final class DuIT {
  /// More than a page of each shard has.
  private static final int FOLDERS = 2500;

  private static final ScanUsageRequest ALL =
      ScanUsageRequest.newBuilder().setSeparator(copyFromUtf8("/")).setDepth(1).build();

  @RegisterExtension static final TestCluster NODE = TestCluster.of("du", 1);

  private static ConcordClient client(String keyspace) {
    return NODE.client(NODE.options(0).withKeyspace(keyspace));
  }

  @BeforeAll
  static void fill() {
    NODE.ok("keyspace create wide --shards=2");
    var client = client("wide");
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int thread = 0; thread < 100; thread++) {
        int first = thread;
        threads.execute(() -> {
          for (int i = first; i < FOLDERS; i += 100) {
            client.kv().put("f%04d/a".formatted(i), "v");
            client.kv().put("f%04d/b".formatted(i), i == 77 ? "large" : "v");
          }
        });
      }
    }
  }

  private static List<String> rows(String line) {
    return NODE.ok(line).lines().skip(1).map(row -> row.strip().replaceAll(" +", " ")).toList();
  }

  @Test
  void folders_of_several_shards_are_complete_before_the_scan_ends() throws InterruptedException {
    var inspection = client("wide").inspection();
    var folders = new ArrayList<FolderUsage>();
    var completeAtPage = new ArrayList<Integer>();
    UsageScan.Pages pages =
        request -> {
          completeAtPage.add(folders.size());
          return inspection.scanUsage(request);
        };
    var summary = new UsageScan().run(pages, ALL, folders::add);
    assertThat(folders)
        .map(folder -> folder.getName().toStringUtf8() + " " + folder.getKeys())
        .isEqualTo(IntStream.range(0, FOLDERS).mapToObj("f%04d/ 2"::formatted).toList());
    assertThat(completeAtPage.getLast()).isPositive();
    assertThat(summary.revision()).isZero();
  }

  @Test
  void the_limit_keeps_the_largest_folders_and_the_whole_total() {
    var ran = NODE.run("du --keyspace=wide --limit=1 -w json");
    assertThat(ran.succeeded().strip())
        .isEqualTo(
            """
            {"revision":0,"compacted":false,"folder_count":2500,"total":{"name":"","depth":0,\
            "keys":5000,"live_bytes":40004,"history_versions":0,"history_bytes":0},"folders":[\
            {"name":"f0077/","depth":1,"keys":2,"live_bytes":20,"history_versions":0,\
            "history_bytes":0}]}\
            """);
    assertThat(ran.err()).contains("the largest 1 of 2500 folders");
  }

  @Test
  void a_scan_keeps_its_revision_and_reports_a_compaction() {
    long old = NODE.client().kv().put("pinned/a", "1").getHeader().getRevision();
    var request = ALL.toBuilder().setPrefix(copyFromUtf8("pinned/"));
    request.setCursor(UsageCursor.newBuilder().setRevision(old).setCompactRevision(-1));
    NODE.ok("put pinned/b 2");
    NODE.ok("compact " + old);
    var page = NODE.client().inspection().scanUsage(request.build());
    assertThat(page.getTotal().getKeys()).isOne();
    assertThat(page.getCompacted()).isTrue();
    NODE.ok("compact " + (old + 1));
    assertThatThrownBy(() -> NODE.client().inspection().scanUsage(request.build()))
        .isInstanceOfSatisfying(
            ClientException.Rejected.class,
            refused -> assertThat(refused.errorName()).isEqualTo("COMPACTED"));
  }

  @Test
  void a_cursor_leads_to_no_other_prefix_or_shard() {
    var inspection = client("wide").inspection();
    var cursor = inspection.scanUsage(ALL).getNext(0);
    var outside = ALL.toBuilder().setPrefix(copyFromUtf8("z")).setCursor(cursor).build();
    assertThatThrownBy(() -> inspection.scanUsage(outside)).hasMessageContaining("another prefix");
    var gone = ALL.toBuilder().setCursor(cursor.toBuilder().setShard(1)).build();
    assertThatThrownBy(() -> inspection.scanUsage(gone)).hasMessageContaining("Start it again");
    assertThatThrownBy(() -> inspection.scanUsage(ALL.toBuilder().setDepth(-1).build()))
        .hasMessageContaining("at most 16");
  }

  @Test
  void a_split_ends_a_running_scan_and_changes_no_sum() {
    NODE.ok("keyspace create growing --shards=2");
    var client = client("growing");
    for (int i = 10; i < 30; i++) {
      client.kv().put("a/" + i, "v");
    }
    var cursor = client.inspection().scanUsage(ALL).getNext(0);
    NODE.ok("shard split " + cursor.getShard());
    assertThatThrownBy(
            () -> client.inspection().scanUsage(ALL.toBuilder().setCursor(cursor).build()))
        .hasMessageContaining("Start it again");
    assertThat(rows("du --keyspace=growing"))
        .containsExactly("20 100 B 0 B a/", "20 100 B 0 B total");
  }

  @Test
  void kubernetes_gets_a_row_for_each_resource_type() {
    for (var key : List.of("pods/a/1", "pods/b/1", "example.com/cats/a/1", "services/specs/a/1")) {
      NODE.ok("put /registry/" + key + " v");
    }
    NODE.ok("del /registry/pods/b/1");
    assertThat(rows("du --kubernetes"))
        .containsExactly(
            "1 19 B 37 B /registry/pods/",
            "1 31 B 0 B /registry/example.com/cats/",
            "1 29 B 0 B /registry/services/specs/",
            "3 79 B 37 B total");
  }

  @Test
  void names_stay_text_and_bad_options_are_explained() {
    NODE.ok("put", "odd:\u001b[2J\n:a", "v");
    assertThat(rows("du odd --separator=:")).first().isEqualTo("1 12 B 0 B odd:\\x1b[2J\\x0a:");
    assertThat(NODE.refused("du --depth=17")).contains("from 0 to 16");
    assertThat(NODE.refused("du --separator=" + "/".repeat(17))).contains("at most 16 bytes");
    assertThat(NODE.refused("du --limit=0")).contains("from 1 to 10000");
    assertThat(NODE.refused("du --kubernetes --depth=2")).contains("omit --depth");
  }
}
