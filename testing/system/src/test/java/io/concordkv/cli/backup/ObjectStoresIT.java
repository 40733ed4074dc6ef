package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import io.concordkv.member.repository.TargetUrl;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ObjectStoresIT {
  @TempDir Path directory;

  static void checkContract(ObjectStore store) {
    assertThat(store.get("a/missing", 0, 1)).isNull();
    assertThat(store.list("a")).isEmpty();
    List.of("a/2", "a/1", "ab/3", "top").forEach(name -> store.put(name, Bytes.of("of " + name)));
    assertThat(store.list("a")).containsExactly("a/1", "a/2");
    assertThat(store.get("a/1", 0, 1 << 28)).isEqualTo(Bytes.of("of a/1"));
    assertThat(store.get("top", 3, 2)).isEqualTo(Bytes.of("to"));
    List.of("a/1", "a/1", "a/2", "a").forEach(store::delete);
    assertThat(store.list("a")).isEmpty();
    assertThat(store.list("ab")).hasSize(1);
    checkReplace(store);
  }

  private static void checkReplace(ObjectStore store) {
    assertThat(store.replace("lease", Bytes.of("0"), Bytes.of("1"))).isFalse();
    assertThat(store.replace("lease", null, Bytes.of("1"))).isTrue();
    assertThat(store.replace("lease", null, Bytes.of("2"))).isFalse();
    assertThat(store.replace("lease", Bytes.of("0"), Bytes.of("2"))).isFalse();
    assertThat(store.replace("lease", Bytes.of("1"), Bytes.of("3"))).isTrue();
    assertThat(store.get("lease", 0, 9)).isEqualTo(Bytes.of("3"));
  }

  @Test
  void s3_lets_only_one_of_two_simultaneous_writers_replace_an_object() throws IOException {
    try (var s3 = new FakeS3Server();
        var store = TargetUrl.parse(s3.url("")).open(S3Server.CREDENTIALS)) {
      s3.writeBeforeNextPut("first");
      assertThat(store.replace("lease", null, Bytes.of("own"))).isFalse();
      s3.writeBeforeNextPut("second");
      assertThat(store.replace("lease", Bytes.of("first"), Bytes.of("own"))).isFalse();
      assertThat(store.replace("lease", Bytes.of("second"), Bytes.of("own"))).isTrue();
    }
  }

  @Test
  void a_passing_error_does_not_turn_conditional_writes_off() throws IOException {
    try (var s3 = new FakeS3Server();
        var store = TargetUrl.parse(s3.url("")).open(S3Server.CREDENTIALS)) {
      var first = new AtomicBoolean(true);
      s3.refuse(
          request -> request.startsWith("PUT") && first.getAndSet(false),
          400,
          "KMS.DisabledException",
          "no");
      assertThatThrownBy(() -> store.replace("lease", null, Bytes.of("a")))
          .hasMessageContaining("KMS");

      assertThat(store.replace("lease", null, Bytes.of("a"))).isTrue();
      assertThat(s3.writeHeader("If-None-Match")).isEqualTo("*");
    }
  }

  @Test
  void the_options_for_server_side_encryption_become_headers() throws IOException {
    try (var s3 = new FakeS3Server();
        var store =
            TargetUrl.parse(s3.url("") + "&sse=aws:kms&kms-key=alias/a")
                .open(S3Server.CREDENTIALS)) {
      store.put("a", Bytes.of("a"));
      assertThat(s3.writeHeader("x-amz-server-side-encryption")).isEqualTo("aws:kms");
      assertThat(s3.writeHeader("x-amz-server-side-encryption-aws-kms-key-id"))
          .isEqualTo("alias/a");
    }
    for (var wrong : List.of("sse=kms", "kms-key=a", "endpoint=")) {
      assertThatThrownBy(() -> TargetUrl.parse("s3://b?" + wrong))
          .hasMessageContaining(wrong.split("=", -1)[0]);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 412, 501})
  void s3_works_with_a_server_that_refuses_conditions(int status) throws IOException {
    try (var s3 = new FakeS3Server().refuseConditions(status);
        var store = TargetUrl.parse(s3.url("")).open(S3Server.CREDENTIALS)) {
      checkReplace(store);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "7, 20, EMPTY_PAGES",
    "7, 20, NO_TOKENS",
    "7, 21, NO_TOKENS IGNORES_START_AFTER",
    "7, 20, IGNORES_TOKENS",
    "7, 20, IGNORES_TOKENS IGNORES_START_AFTER",
    "7, 20, EMPTY_PAGES NO_TOKENS",
    "1000, 2001, NEVER_TRUNCATED",
    "1000, 1001, NEVER_TRUNCATED IGNORES_START_AFTER",
    "1000, 1000, IGNORES_START_AFTER IGNORES_MARKER"
  })
  void a_listing_is_complete_or_fails(int pageKeys, int count, String deviations)
      throws IOException {
    var switches =
        Stream.of(deviations.split(" ", -1))
            .map(FakeS3Server.Deviation::valueOf)
            .toArray(FakeS3Server.Deviation[]::new);
    try (var s3 = new FakeS3Server().behave(pageKeys, switches);
        var store = TargetUrl.parse(s3.url("my cluster")).open(S3Server.CREDENTIALS)) {
      var names = IntStream.range(0, count).mapToObj(i -> "a/" + i).sorted().toList();
      names.forEach(name -> s3.put("my cluster/" + name, ""));
      if (deviations.equals("EMPTY_PAGES NO_TOKENS")) {
        assertThatThrownBy(() -> store.list("a")).hasMessageContaining("truncates its listing");
      } else {
        assertThat(store.list("a")).isEqualTo(names);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "403, AccessDenied, Denied by the policy, Check the credentials",
    "403, '', '', a proxy or a gateway",
    "400, MaxVersionsExceeded, Too many versions, lifecycle rule",
    "400, InvalidRequest, Use the virtual-hosted style, addressing=virtual",
    "403, VirtualHostDomainRequired, Not by path, addressing=virtual",
    "403, PathStyleDomainForbidden, Not by path, addressing=virtual",
    "400, AuthorizationHeaderMalformed, Expecting eu-west-1, ?region=NAME",
    "403, RetentionPolicyNotMet, Not yet, protects the object",
    "503, QuotaExceeded, No space, It is full",
    "404, NoSuchBucket, No such bucket, Create the bucket"
  })
  void an_error_has_the_message_of_the_server_and_advice_for_its_cause(
      int status, String code, String message, String advice) throws IOException {
    try (var s3 = new FakeS3Server();
        var store = TargetUrl.parse(s3.url("")).open(S3Server.CREDENTIALS)) {
      s3.refuse(request -> !request.startsWith("GET"), status, code, message);
      assertThatThrownBy(() -> store.delete("a/b"))
          .hasMessageContainingAll(status + " " + code, message, "deleting the object a/b", advice);
      assertThatThrownBy(() -> store.replace("a/b", null, Bytes.of("x")))
          .hasMessageContainingAll(message, advice);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "200, <html><body>Please log in</body></html>, does not respond with a listing of S3",
    "200, '', does not respond with a listing of S3",
    "400, {\"error\":\"over quota\"}, over quota",
    "403, <!DOCTYPE html><style>p {}</style><p>Blocked<br>by policy, (\"Blocked by policy\")"
  })
  void a_response_of_another_server_is_an_error(int status, String body, String error)
      throws IOException {
    try (var s3 = new FakeS3Server();
        var store = TargetUrl.parse(s3.url("")).open(S3Server.CREDENTIALS)) {
      s3.respondWith(status, body);
      assertThatThrownBy(() -> store.list("a")).hasMessageContaining(error);
    }
  }

  @Test
  void a_wrong_address_is_refused_with_its_cause() throws IOException {
    try (var s3 = new FakeS3Server();
        var store =
            TargetUrl.parse(s3.url("") + "&addressing=virtual").open(S3Server.CREDENTIALS)) {
      assertThatThrownBy(() -> store.list("a")).hasMessageStartingWith("addressing=virtual needs");
    }
    assertThatThrownBy(
            () -> TargetUrl.parse("s3://b?endpoint=http://minio_1:9000").open(S3Server.CREDENTIALS))
        .hasMessageContaining("underscore in the host name minio_1");
    assertThatThrownBy(() -> TargetUrl.parse("s3://b?addressing=host"))
        .hasMessageContaining("path or virtual");
  }

  @Test
  void a_directory_keeps_the_contract() {
    checkContract(TargetUrl.parse(directory.resolve("new").toString()).open(Map.of()));
  }

  @Test
  void s3_keeps_the_contract_carries_a_backup_and_explains_its_refusals() throws IOException {
    try (var s3 = S3Server.rclone(directory);
        var store = TargetUrl.parse(s3.url("backups/contract")).open(S3Server.CREDENTIALS);
        var member = new SingleMember(directory.resolve("data"))) {
      var many = Files.createDirectories(directory.resolve("s3/backups/contract/many"));
      for (int i = 0; i < 1001; i++) {
        Files.writeString(many.resolve("n" + i), "x");
      }
      checkContract(store);
      assertThat(store.list("many")).as("more than a page").hasSize(1001);
      var url = s3.url("backups/my cluster");
      member.environment.putAll(S3Server.CREDENTIALS);
      for (var value : List.of("1", "2")) {
        member.ok("put k", value);
        member.ok("backup save --yes", url);
      }
      assertThat(member.ok("backup prune --keep=0", url)).startsWith("Deleted 1 backup");
      member.ok("backup restore --keyspace=default --as=copy", url);
      assertThat(member.value("copy", "k")).isEqualTo("2");
      assertThat(member.refused("backup save", s3.url("absent"))).contains("Create the bucket");
      member.environment.put("AWS_SECRET_ACCESS_KEY", "wrong");
      assertThat(member.refused("backup list", url)).contains("Check the credentials");
      var profiles =
          Files.writeString(
              directory.resolve("profiles"),
              "[own]\naws_access_key_id=test\naws_secret_access_key=test-secret\n");
      member.environment.put("AWS_SHARED_CREDENTIALS_FILE", profiles.toString());
      assertThat(member.ok("backup verify", url + "&profile=own")).contains("is intact");
    }
  }

  @Test
  void an_open_store_takes_renewed_keys_from_the_credentials_file() throws IOException {
    var s3 = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    s3.createContext(
        "/",
        call -> {
          boolean valid =
              String.valueOf(call.getRequestHeaders().getFirst("Authorization")).contains("=new/");
          var body = Bytes.of(valid ? "content" : "<Error><Code>ExpiredToken</Code></Error>");
          call.sendResponseHeaders(valid ? 200 : 400, body.length());
          call.getResponseBody().write(body.toArray());
          call.close();
        });
    s3.start();
    var profile = "[default]\naws_secret_access_key=secret\naws_access_key_id=";
    var file = Files.writeString(directory.resolve("credentials"), profile + "old");
    var url = "s3://bucket?region=us-east-1&endpoint=http://127.0.0.1:" + s3.getAddress().getPort();
    try (var store =
        TargetUrl.parse(url).open(Map.of("AWS_SHARED_CREDENTIALS_FILE", file.toString()))) {
      assertThatThrownBy(() -> store.get("a", 0, 7))
          .hasMessageContaining("ExpiredToken when reading the object a. Renew");
      Files.writeString(file, "");
      assertThatThrownBy(() -> store.get("a", 0, 7)).isInstanceOf(BackupException.class);
      Files.writeString(file, profile + "new");
      assertThat(store.get("a", 0, 7)).isEqualTo(Bytes.of("content"));
    } finally {
      s3.stop(0);
    }
  }
}
