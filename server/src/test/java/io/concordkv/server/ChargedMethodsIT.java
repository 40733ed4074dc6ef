package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.google.protobuf.Descriptors.Descriptor;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.local.NodeAnswers;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.node.admission.KeyspaceCounts.Count;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.proto.v1.ReadRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Each method that a tenant can call counts against its rate limit, or has a reason not to.
final class ChargedMethodsIT {
  private static final Set<String> EXEMPT =
      Set.of(
          // They keep or release something, or change who has access.
          "Lease/LeaseKeepAlive",
          "Store/Release",
          "Indexes/Drop",
          "Validators/Drop",
          "Inspection/CancelWatch",
          "Auth/UserDelete",
          "Auth/UserRevokeRole",
          "Auth/RoleDelete",
          "Auth/RoleRevokePermission",
          "Auth/AuthEnable",
          "Auth/AuthDisable",
          // Strangers could use up the limit with them.
          "Auth/Authenticate",
          "Health/Check",
          "Health/List",
          "Health/Watch",
          // The writes that cause their events count.
          "Watch/Watch",
          "Store/Watch",
          "Store/Watches",
          // Steps of a commit, which counts itself.
          "Store/Identify",
          "Validators/Admit",
          // Diagnosis, backups and failovers must work during an overload.
          "Auth/AuthStatus",
          "Cluster/MemberList",
          "Maintenance/Alarm",
          "Maintenance/Status",
          "Maintenance/Snapshot",
          "Maintenance/MoveLeader",
          "Maintenance/Downgrade",
          "Inspection/CheckAccess",
          "Inspection/DescribeSession",
          "Inspection/EndSession",
          "Inspection/HotKeys",
          "Inspection/ListWatchers",
          "Inspection/SlowRequests",
          "Shadows/Status",
          "Shadows/ListLeases");

  /// They read or write keys in the caller's name, but have no JSON request with one response.
  private static final Set<String> NOT_PROBED =
      Set.of("KV/RangeStream", "Election/Observe", "Shadows/Apply", "KeyedKV/BindKey");

  /// The fields from which [#request] builds the request of most methods.
  private static final String ANY =
      "{'key':'YQ==','name':'YQ==','TTL':60,'selector':'up','ranges':[{'key':'YQ=='}],'range':{'key':'YQ=='},'leader':{'name':'YQ==','key':'YQ==','rev':1,'lease':1}}";

  private static final Map<String, String> REQUESTS =
      Map.of(
          "Store/Commit",
              "{'idempotency_key':'AAAAAAAAAAAAAAAAAAAAAA==','writes':[{'put':{'key':'Yw=='}}]}",
          "Store/KeyedCommit", "{'writes':[{'put':{'key':'Yw=='}}]}",
          "Store/Lock", "{'ranges':[{'key':'ZA=='}]}",
          "Lock/Lock", "{'name':'Yg=='}");

  @TempDir private static Path directory;
  private static LiveServer server;
  private static HttpClient client;

  @BeforeAll
  static void start() {
    client = HttpClient.newHttpClient();
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config);
  }

  @AfterAll
  static void stop() {
    client.shutdownNow();
    server.close();
  }

  private static HttpResponse<String> post(
      String keyspace, String path, String json, String timeout) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .header("concord-keyspace", keyspace)
            .header("grpc-timeout", timeout)
            .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
    if (path.contains("keyed")) {
      request.header("Idempotency-Key", path);
    }
    return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  /// Returns those fields of [#ANY] that `type` has.
  private static String request(Descriptor type) {
    var json = JsonParser.parseString(ANY).getAsJsonObject();
    json.keySet().removeIf(name -> type.findFieldByName(name) == null);
    return json.toString();
  }

  private static void ok(String keyspace, String path, String json) throws Exception {
    var response = post(keyspace, path, json, "1M");
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
  }

  private static void create(String json) throws Exception {
    ok("default", "/v3/concordkv/keyspaces/create", json);
  }

  private static long counted() {
    return counted(Count.READS) + counted(Count.WRITES);
  }

  private static long counted(Count count) {
    var node = server.node();
    return NodeAnswers.<Long>ofCluster(reply ->
        node.loop()
            .inspect(
                () ->
                    node.admission().counts().values().stream()
                        .mapToLong(each -> each.get(count))
                        .sum(),
                reply));
  }

  @Test
  void each_method_of_a_keyspace_is_counted_or_listed_as_exempt() throws Exception {
    create("{'name':'team'}");
    ok("default", "/v3/concordkv/series/create", "{'name':'points'}");
    for (var method : server.methods().all()) {
      var spec = MethodSpec.of(method.getMethodDescriptor());
      var name = spec.name().substring(spec.name().lastIndexOf('.') + 1);
      if (spec.scope() == MethodScope.CLUSTER
          || EXEMPT.contains(name)
          || NOT_PROBED.contains(name)) {
        assertThat(spec.has(MethodTrait.CHARGED)).as(name).isFalse();
      } else if (spec.paths().isEmpty()) {
        assertThat(spec.has(MethodTrait.CHARGED)).as(name).isTrue();
      } else {
        long before = counted();
        var keyspace = name.startsWith("Series/") ? "points" : "team";
        var json = REQUESTS.getOrDefault(name, request(spec.getMethodDescriptor().getInputType()));
        var response = post(keyspace, spec.paths().getFirst(), json, "1M");
        assertThat(counted())
            .as(
                "%s needs the trait CHARGED, a valid request or an exemption: %s",
                name, response.body())
            .isGreaterThan(before);
      }
    }
  }

  /// The next token is a second away, so only a call that is rejected early gets this response.
  @Test
  void the_deadline_of_a_json_request_counts_and_the_rejection_names_the_limit() throws Exception {
    create("{'name':'slow','settings':{'rate_limit':1}}");
    create("{'name':'wide','shards':2,'settings':{'rate_limit':1}}");
    for (var keyspace : List.of("slow", "wide")) {
      for (var path :
          List.of(
              "/v3/kv/put",
              "/v3/lease/leases",
              "/v3/concordkv/store/read",
              "/v3/concordkv/store/commit")) {
        var json =
            switch (path) {
              case "/v3/concordkv/store/commit" -> REQUESTS.getOrDefault("Store/Commit", ANY);
              case "/v3/concordkv/store/read" -> request(ReadRequest.getDescriptor());
              default -> ANY;
            };
        var response = post(keyspace, path, json, "300m");
        for (int i = 0; i < 30 && response.statusCode() != 429; i++) {
          response = post(keyspace, path, json, "300m");
        }

        assertThat(response.body()).as(keyspace + path).contains("etcdserver: too many requests");
        assertThat(response.headers().firstValue("Grpc-Trailer-concord-limit").orElse(""))
            .contains("rate limit of 1 ");
      }
    }
  }

  @Test
  void calls_without_a_login_do_not_use_up_the_limit() throws Exception {
    create("{'name':'guarded'}");
    ok("guarded", "/v3/auth/user/add", "{'name':'root','options':{'no_password':true}}");
    ok("guarded", "/v3/auth/user/grant", "{'user':'root','role':'root'}");
    ok("guarded", "/v3/auth/enable", "{}");
    ok(
        "default",
        "/v3/concordkv/keyspaces/alter",
        "{'name':'guarded','settings':{'rate_limit':1}}");

    // A long password fails before the permission is checked.
    var json = "{'password':'" + "x".repeat(100) + "'}";
    long before = counted(Count.RATE_LIMITED);
    for (int i = 0; i < 5; i++) {
      for (var path : List.of("/v3/auth/user/list", "/v3/auth/user/add", "/v3/lease/timetolive")) {
        var _ = post("guarded", path, json, "1M");
      }
    }

    assertThat(counted(Count.RATE_LIMITED)).isEqualTo(before);
  }

  @Test
  void releases_get_memory_although_the_keyspace_has_none_for_other_calls() throws Exception {
    create("{'name':'full'}");
    ok("full", "/v3/lease/grant", "{'ID':7,'TTL':600}");
    var memory = server.node().memory();
    // A call releases its memory after its response, which would make room for the put.
    for (int poll = 0; poll < 6000 && memory.usedBytes(MemoryUse.REQUESTS) > 0; poll++) {
      Thread.sleep(10);
    }
    assertThat(memory.usedBytes(MemoryUse.REQUESTS)).isZero();
    try (var held = new KeyspaceMemory(memory, "full").requests().open()) {
      for (long bytes = 1L << 40; bytes >= 1024; bytes /= 2) {
        boolean _ = held.tryAdd(bytes);
      }
      // The gateway needs a little for the body.
      held.release(4096);

      assertThat(post("full", "/v3/kv/put", "{'key':'YQ=='}", "1M").statusCode()).isEqualTo(429);
      ok("full", "/v3/lock/unlock", "{'key':'YQ=='}");
      ok("full", "/v3/lease/revoke", "{'ID':7}");
    }
  }
}
