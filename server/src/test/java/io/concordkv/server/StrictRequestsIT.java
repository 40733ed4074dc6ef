package io.concordkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor.JavaType;
import com.google.protobuf.Descriptors.GenericDescriptor;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.node.api.NodeConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// ConcordKV's own HTTP paths refuse each part of a request that they do not know, and etcd's paths
/// ignore it. JSON texts have apostrophes in place of quotation marks.
final class StrictRequestsIT {
  private static final String OWN = MethodSpec.OWN_PATHS;

  @TempDir private static Path directory;
  private static LiveServer server;
  private static HttpClient client;

  @BeforeAll
  static void start() {
    client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    server = LiveServer.open(directory, NodeConfig.DEFAULT, config -> config);
  }

  @AfterAll
  static void stop() {
    client.shutdownNow();
    server.close();
  }

  private static String post(int status, String path, String json) throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + path))
            .header("grpc-timeout", "1M")
            .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
    var response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode())
        .as("%s %s: %s", path, json, response.body())
        .isEqualTo(status);
    return response.body().replace("\\\"", "'").replace('"', '\'');
  }

  private static String commit(String fields) {
    return "{'idempotency_key':'AAAAAAAAAAAAAAAAAAAAAA=='," + fields + "}";
  }

  /// The place of a value in a request: the text before it and the text after it.
  private record Place(String before, String after) {
    Place inside(FieldDescriptor field) {
      var open = field.isMapField() ? "{'1':" : field.isRepeated() ? "[" : "";
      var close = field.isMapField() ? "}" : field.isRepeated() ? "]" : "";
      return new Place(before + "{'" + field.getName() + "':" + open, close + "}" + after);
    }
  }

  private static String names(List<? extends GenericDescriptor> all) {
    return all.stream().map(GenericDescriptor::getName).collect(Collectors.joining(", "));
  }

  /// Sends an unknown field and unknown enum values at `place` and at each level below it. A
  /// recursive message is followed until it occurs inside itself.
  ///
  /// @return the number of levels
  private static int probe(String path, Descriptor type, Place place, List<Descriptor> outer)
      throws Exception {
    int column = place.before().length() + 2;
    assertThat(post(400, path, place.before() + "{'surplus':1}" + place.after()))
        .contains(
            "(line 1:%d): unknown field 'surplus' in %s; valid fields: %s"
                .formatted(column, type.getFullName(), names(type.getFields())));
    if (outer.contains(type)) {
      return 1;
    }
    var enclosing = new ArrayList<>(outer);
    enclosing.add(type);
    int levels = 1;
    for (var field : type.getFields()) {
      var inner = place.inside(field);
      var value = field.isMapField() ? field.getMessageType().findFieldByName("value") : field;
      if (value.getJavaType() == JavaType.MESSAGE) {
        levels += probe(path, value.getMessageType(), inner, enclosing);
      } else if (value.getJavaType() == JavaType.ENUM) {
        for (var unknown : List.of("'SURPLUS'", "99")) {
          assertThat(post(400, path, inner.before() + unknown + inner.after()))
              .contains(
                  "(line 1:%d): unknown value %s".formatted(inner.before().length() + 1, unknown))
              .contains("valid values: " + names(value.getEnumType().getValues()));
        }
      }
    }
    return levels;
  }

  @Test
  void each_own_path_refuses_unknown_parts_at_each_level() throws Exception {
    int paths = 0;
    int levels = 0;
    for (var method : server.methods().all()) {
      var spec = MethodSpec.of(method.getMethodDescriptor());
      for (var path : spec.name().startsWith("concordkv.") ? spec.paths() : List.<String>of()) {
        paths++;
        var type = spec.getMethodDescriptor().getInputType();
        levels += probe(path, type, new Place("", ""), List.of());
        assertThat(post(400, path + "?keyspce=a", "{}"))
            .contains("unknown query parameter 'keyspce'; valid parameters: keyspace");
        assertThat(post(400, path, "{} {}")).contains("(line 1:4): text after the request");
      }
    }
    assertThat(paths).isGreaterThan(70);
    assertThat(levels).isGreaterThan(paths + 50);
  }

  @Test
  void a_refused_commit_writes_nothing() throws Exception {
    var path = OWN + "store/commit";
    var writes = "'writes':[{'put':{'key':'Yw=='}}]";
    assertThat(post(400, path, commit(writes + ",'compare':[]"))).contains("conditions");
    assertThat(post(400, path, commit(writes + ",'compare':null"))).contains("conditions");
    assertThat(post(400, path, commit(writes + ",'writes':[]"))).contains("duplicate field");
    assertThat(post(400, path, commit(writes + ",'of_block':false,'ofBlock':false")))
        .contains("duplicate field 'ofBlock'");
    assertThat(post(400, path, commit("'writes':[{'put':{'key':'Yw=='},'add':{'key':'Yw=='}}]")))
        .contains("is already set");
    assertThat(post(400, path, commit("'writes':[{'expiring_add':{'key':'Yw==','delta':1}}]")))
        .contains("Set ttl or lease");
    for (var rest : List.of("}", ",", "x", "\n" + commit(writes))) {
      assertThat(post(400, path, commit(writes) + rest)).contains("text after the request");
    }
    assertThat(post(200, "/v3/kv/range", "{'key':'Yw=='}")).doesNotContain("kvs");

    assertThat(post(200, path + "?keyspace=default", commit(writes) + " \r\n"))
        .contains("'committed':true");
  }

  @Test
  void an_empty_or_repeated_keyspace_parameter_is_refused_at_all_paths() throws Exception {
    for (var path : List.of(OWN + "store/read", "/v3/kv/range", "/api/v1/write")) {
      assertThat(post(400, path + "?keyspace=", "{}")).contains("'keyspace' is empty");
      assertThat(post(400, path + "?keyspace", "{}")).contains("'keyspace' is empty");
      assertThat(post(400, path + "?keyspace=a&keyspace=b", "{}")).contains("duplicate query");
    }
  }

  @Test
  void the_paths_of_etcd_ignore_unknown_parts() throws Exception {
    var _ = post(200, "/v3/kv/put?other=1", "{'other':{'keyspace':[1]},'key':'ZQ=='} rest");
    assertThat(post(200, "/v3/kv/range", "{'key':'ZQ==','sort_order':'OTHER'}"))
        .contains("'count':'1'");
  }

  @Test
  void the_paths_of_etcd_refuse_a_keyspace_in_the_body() throws Exception {
    var _ = post(200, "/v3/kv/put", "{'key':'aw=='}");
    var fields = "{'keyspace':'orders','key':'aw=='}";
    var advice = "Select a keyspace with ?keyspace=NAME or the header concord-keyspace";
    assertThat(post(400, "/v3/kv/deleterange", fields)).contains("(line 1:2)", advice);
    assertThat(post(400, "/v3/kv/txn", "{'success':[{'request_delete_range':" + fields + "}]}"))
        .contains(advice);
    assertThat(post(400, "/v3/watch", "{'create_request':" + fields + "}")).contains(advice);
    assertThat(post(200, "/v3/kv/range", "{'key':'aw=='}")).contains("'count':'1'");
  }

  @Test
  void a_request_without_fields_says_so() throws Exception {
    assertThat(post(400, OWN + "standby/status", "{'a':1}")).contains("valid fields: none");
  }
}
