package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.concordkv.edge.audit.AuditLog;
import io.concordkv.edge.audit.AuditRules;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.testkit.GoldenTranscript;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The descriptions of all methods, and their effect on the JSON gateway and on the audit log.
final class MethodSpecsIT {
  private static final long POLL_NANOS = 10_000_000;

  @TempDir private static Path directory;
  private static LiveServer server;
  private static HttpClient client;
  private static AuditLog audit;

  @BeforeAll
  static void start() {
    client = HttpClient.newHttpClient();
    var rules =
        new AuditRules(
            directory.resolve("audit"),
            AuditRules.Scope.WRITES,
            1 << 20,
            Duration.ofHours(1),
            1 << 24,
            null,
            false);
    audit = AuditLog.open(rules);
    server =
        LiveServer.open(directory.resolve("data"), NodeConfig.DEFAULT, config -> config, audit);
  }

  @AfterAll
  static void stop() {
    client.shutdownNow();
    server.close();
    audit.close();
  }

  private static List<? extends MethodSpec<?, ?>> specs() {
    return server.methods().all().stream()
        .<MethodSpec<?, ?>>map(method -> MethodSpec.of(method.getMethodDescriptor()))
        .sorted(Comparator.comparing(MethodSpec::name))
        .toList();
  }

  /// @param json with apostrophes in place of quotation marks
  private static String post(String keyspace, String path, String json) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .header("concord-keyspace", keyspace)
            .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
    return client
        .send(request.build(), HttpResponse.BodyHandlers.ofString())
        .body()
        .replace('"', '\'');
  }

  private static String own(String path, String json) throws Exception {
    return post("default", MethodSpec.OWN_PATHS + path, json);
  }

  @Test
  void the_golden_file_shows_all_methods() {
    GoldenTranscript.run(
        Path.of("methods.txt"),
        _ -> specs().stream().map(MethodSpec::toString).collect(Collectors.joining("\n")));
  }

  @Test
  void paths_are_unique_and_audited_fields_exist() {
    assertThat(specs().stream().flatMap(spec -> spec.paths().stream())).doesNotHaveDuplicates();
    for (var spec : specs()) {
      var fields = new HashSet<FieldDescriptor>();
      collect(spec.getMethodDescriptor().getInputType(), fields);
      assertThat(spec.auditedFields())
          .as(spec.name())
          .isSubsetOf(fields.stream().map(FieldDescriptor::getName).toList())
          .doesNotContain("value", "password", "hashedPassword", "token");
    }
  }

  private static void collect(Descriptor type, Set<FieldDescriptor> fields) {
    for (var field : type.getFields()) {
      if (fields.add(field) && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
        collect(field.getMessageType(), fields);
      }
    }
  }

  @Test
  void own_methods_have_json_paths_with_the_checks_of_grpc() throws Exception {
    assertThat(own("keyspaces/create", "{'name':'wide','shards':2}")).contains("'name':'wide'");
    var commit =
        "{'idempotency_key':'AAAAAAAAAAAAAAAAAAAAAA==','writes':[{'put':{'key':'YQ==','value':'Yg=='}}]}";
    assertThat(post("wide", "/v3/concordkv/store/commit", commit)).contains("'committed':true");
    assertThat(own("store/read", "{'ranges':[{'keyspace':'wide','key':'YQ=='}]}"))
        .contains("'value':'Yg=='");
    assertThat(own("store/release", "{'rank':{'node':'18446744073709551615'}}")).isEqualTo("{}");
    for (var path : List.of("keyspaces/list", "store/listtransactions")) {
      assertThat(post("wide", MethodSpec.OWN_PATHS + path, "{}")).contains("the whole cluster");
    }
    assertThat(post("wide", "/v3/lock/lock", "{}"))
        .contains("--by=hash:tag and a name such as {jobs}");
    assertThat(own("store/identify", "{}")).contains("Not Found");
  }

  @Test
  void the_log_of_writes_has_no_reads_and_names_shards_and_members() throws Exception {
    for (var read :
        List.of(
            "store/read",
            "store/listtransactions",
            "placement/listnodes",
            "placement/listshards")) {
      var _ = own(read, "{}");
    }
    var _ = post("default", "/v3/maintenance/alarm", "{'action':'GET'}");
    var _ = own("placement/alternode", "{'id':'18446744073709551615','draining':true}");
    var _ = own("placement/movereplica", "{'shard':7,'from':8,'to':9}");
    var entries = entriesUpTo("MoveReplica");
    assertThat(entries)
        .contains("'details':{'id':18446744073709551615,'draining':'true'}")
        .contains("'details':{'shard':7,'from':8,'to':9}")
        .doesNotContain("Store/Read", "/List", "Alarm");
  }

  /// A thread of the server writes the log.
  private static String entriesUpTo(String last) throws IOException {
    while (true) {
      var lines = new ArrayList<String>();
      try (var files = Files.list(directory.resolve("audit"))) {
        for (var file : files.sorted().toList()) {
          lines.add(Files.readString(file));
        }
      }
      var text = String.join("", lines).replace('"', '\'');
      if (text.contains(last) && text.endsWith("\n")) {
        return text;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }
}
