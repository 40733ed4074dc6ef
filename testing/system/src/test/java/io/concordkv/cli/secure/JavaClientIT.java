package io.concordkv.cli.secure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.coordination.Elections;
import io.concordkv.client.coordination.Locks;
import io.concordkv.client.kv.AddOptions;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.tls.TlsSettings;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The Java client against real servers. The tests whose names begin with `example` contain the
/// examples of `docs/develop/java-client.md`.
final class JavaClientIT {
  @RegisterExtension static final SharedCluster CLUSTER = new SharedCluster(false);

  private static final Path CHECKOUT = Path.of(System.getProperty("concord.root", "../.."));
  private static final Pattern EXAMPLE = Pattern.compile("(?s)```java\n(.*?)```");

  private static ConcordClient client;

  @BeforeAll
  static void connect() {
    client = ConcordClient.open(CLUSTER.options());
  }

  @AfterAll
  static void disconnect() {
    client.close();
  }

  private static String plain(int member) {
    return CLUSTER.servers().plainUrl(member - 1).substring("http://".length());
  }

  private static String secure(int member) {
    return CLUSTER.servers().url(member - 1);
  }

  private static String file(String name) {
    return CLUSTER.servers().certificates().file(name.equals("ca.pem") ? "authority.pem" : name);
  }

  /// Each example of the page is a part of this file or of `examples/junit`, except for spaces,
  /// addresses and files.
  @Test
  void the_page_contains_the_examples_of_this_class() throws IOException {
    var source =
        Files.readString(
            CHECKOUT.resolve(
                "testing/system/src/test/java/io/concordkv/cli/secure/JavaClientIT.java"));
    var page = Files.readString(CHECKOUT.resolve("docs/develop/java-client.md"));
    var examples = EXAMPLE.matcher(page).results().map(found -> found.group(1)).toList();
    assertThat(examples).hasSizeGreaterThan(9);
    var junit =
        Files.readString(CHECKOUT.resolve("examples/junit/src/test/java/example/StockTest.java"));
    for (var example : examples) {
      if (example.contains("@ConcordTest")) {
        assertThat(junit.lines()).containsSubsequence(example.strip().lines().toList());
        continue;
      }
      var body =
          example.replaceAll("(?s)^import .*\nvoid main\\(\\) throws Exception \\{(.*)}", "$1");
      assertThat(withoutSpaces(source)).as(example).contains(withoutSpaces(placed(body)));
    }
  }

  private static String withoutSpaces(String code) {
    return code.replaceAll("\\s", "");
  }

  /// Replaces addresses and files by those of this class.
  private static String placed(String example) {
    return example
        .replace("\"127.0.0.1:2379\"", "plain(1)")
        .replace("\"127.0.0.1:22379\"", "plain(2)")
        .replace("\"127.0.0.1:32379\"", "plain(3)")
        .replaceAll("\"https://10\\.0\\.0\\.(\\d):2379\"", "secure($1)")
        .replaceAll("\"10\\.0\\.0\\.(\\d):2379\"", "plain($1)")
        .replaceAll("\"(\\w+\\.(pem|key|db))\"", "file(\"$1\")");
  }

  @Test
  void example_of_idempotency_keys() {
    var kv = client.kv();
    for (int process = 0; process < 2; process++) {
      long paid = kv.withIdempotencyKey("payment/17").add("paid", 250);
      try {
        client.transact(
            "order/17",
            tx -> {
              tx.add("sold", 1);
              tx.put("orders/17", "figs");
              return null;
            });
      } catch (ClientException.Rejected rejected) {
        if (!rejected.errorName().equals("ALREADY_COMMITTED")) {
          throw rejected;
        }
      }
      assertThat(paid).isEqualTo(250);
    }
    assertThat(kv.getText("sold")).contains("1");
  }

  @Test
  void example_of_a_first_program() {
    try (var client = ConcordClient.open(plain(1), plain(2), plain(3))) {
      client.kv().put("greeting", "hello");
      IO.println(client.kv().getText("greeting").orElseThrow());
    }
    assertThat(client.kv().get("greeting").orElseThrow().getValue().toStringUtf8())
        .isEqualTo("hello");
  }

  @Test
  void example_of_counters() {
    var kv = client.kv();
    long visits = kv.add("visits", 1);
    kv.put("stock/figs", "5");
    long left = kv.add("stock/figs", -1, 0, Long.MAX_VALUE);
    var limit = AddOptions.DEFAULT.withMax(100).withTimeToLive(Duration.ofMinutes(1));
    long calls = kv.add("calls/ann", 1, limit);
    assertThat(List.of(visits, left, calls)).containsExactly(1L, 4L, 1L);
  }

  @Test
  void example_of_keys_and_batches() {
    var kv = client.kv();
    kv.put("app/a", "1");
    kv.put("app/b", "2");
    kv.scanPrefix("app/").texts().forEach((key, value) -> IO.println(key + " = " + value));
    kv.put("app/session", "open", Duration.ofMinutes(30));
    kv.delete("app/a");
    kv.deletePrefix("app/");
    assertThat(kv.scanPrefix("app/")).isEmpty();

    kv.txn(new KvBatch().put("stock/apples", "5").put("stock/pears", "3").delete("stock/plums"));

    var answer =
        kv.txn(
            new KvBatch()
                .ifValue("stock/apples", "5")
                .put("stock/apples", "4")
                .otherwise()
                .get("stock/apples"));
    IO.println(answer.getSucceeded());
    assertThat(answer.getSucceeded()).isTrue();
  }

  @Test
  void example_of_a_transaction() {
    client.kv().put("account/ann", "15");
    var moved =
        client.transact(tx -> {
          int from = Integer.parseInt(tx.get("account/ann").orElse("0"));
          int to = Integer.parseInt(tx.get("account/bob").orElse("0"));
          int amount = Math.min(from, 10);
          tx.put("account/ann", Integer.toString(from - amount));
          tx.put("account/bob", Integer.toString(to + amount));
          return amount;
        });
    assertThat(moved).isEqualTo(10);
    assertThat(values("account/")).containsExactly("5", "10");
  }

  @Test
  void example_of_a_transaction_with_a_range() {
    client.kv().put("seats/1", "free");
    client.kv().put("seats/2", "taken");
    var seat =
        client.transact(tx -> {
          for (var entry : tx.scanTexts("seats/").entrySet()) {
            if (entry.getValue().equals("free")) {
              tx.put(entry.getKey(), "taken");
              return entry.getKey();
            }
          }
          return "none";
        });
    assertThat(seat).isEqualTo("seats/1");
    assertThat(values("seats/")).containsExactly("taken", "taken");
  }

  private static List<String> values(String prefix) {
    return client.kv().scanPrefix(prefix).stream()
        .map(pair -> pair.getValue().toStringUtf8())
        .toList();
  }

  @Test
  void example_of_leases_and_watches() throws Exception {
    var kv = client.kv();
    try (var lease = client.lease().open(Duration.ofSeconds(10))) {
      var key = ByteString.copyFromUtf8("services/a");
      kv.txn(new KvBatch().put(key, ByteString.copyFromUtf8("10.0.0.7"), lease.id()));
      IO.println("the lease is alive: " + lease.alive());
    }
    assertThat(values("services/")).isEmpty();
    var seen = new AtomicBoolean();
    var writer =
        CompletableFuture.runAsync(() -> {
          while (!seen.get()) {
            var _ = kv.put("services/b", "1");
          }
        });
    var pairs = kv.scanPrefix("services/");
    try (var watcher = client.watch().after(pairs)) {
      for (var event : watcher.next().getEventsList()) {
        IO.println(event.getType() + " " + event.getKv().getKey().toStringUtf8());
      }
    }
    try (var watcher = client.watch().prefix("services/")) {
      IO.println(watcher.next().getEvents(0).getKv().getValue().toStringUtf8());
    }
    seen.set(true);
    writer.join();
    try (var services = client.watch().copy("services/")) {
      services.onChange(() -> IO.println(services.pairs().size() + " services"));
      IO.println("the copy is stale: " + services.stale());
    }
  }

  @Test
  void example_of_users() {
    var auth = client.auth();
    auth.addUser("ann", "secret");
    auth.addRole("app");
    var keys = PrefixRange.of("app/");
    auth.grantPermission(
        "app",
        Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(keys.key())
            .setRangeEnd(keys.end())
            .build());
    auth.grantRole("ann", "app");
    CLUSTER.enableUsers();
    try {
      var options = ClientOptions.of(plain(1), plain(2)).withUser("ann", "secret");
      try (var client = ConcordClient.open(options)) {
        client.kv().put("app/greeting", "hello");
      }
      try (var client = ConcordClient.open(options)) {
        assertThatThrownBy(() -> client.kv().put("greeting", "hello"))
            .hasMessageContaining("permission denied");
      }
    } finally {
      CLUSTER.disableUsers();
    }
  }

  @Test
  void example_of_a_keyspace() {
    var client = ConcordClient.open(ClientOptions.of(plain(1)).withKeyspace("team-a"));
    try (client) {
      // It does not exist.
      assertThatThrownBy(() -> client.kv().get("greeting"))
          .isInstanceOfSatisfying(
              ClientException.Rejected.class, e -> assertThat(e.isNotFound()).isTrue());
    }
  }

  @Test
  void example_of_tls() {
    var tls =
        TlsSettings.DEFAULT
            .withAuthorities(file("ca.pem"))
            .withCertificate(file("client.pem"), file("client.key"));
    var options = ClientOptions.of(secure(1), secure(2)).withTls(tls);
    try (var client = ConcordClient.open(options)) {
      client.kv().put("greeting", "hello");
    }
    assertThat(client.kv().get("greeting")).isPresent();
  }

  @Test
  void example_of_locks_and_elections() throws Exception {
    var kv = client.kv();
    try (var lock = new Locks(client).acquire("jobs", Duration.ofSeconds(10))) {
      IO.println("one client at a time is here: " + lock.held());
      kv.txn(new KvBatch().ifTrue(lock.guard()).put("last-job", "17"));
    }
    var address = ByteString.copyFromUtf8("10.0.0.7");
    try (var leadership =
        new Elections(client).campaign("scheduler", address, Duration.ofSeconds(10))) {
      IO.println("this client leads: " + leadership.held());
    }
    assertThat(values("last-job")).containsExactly("17");
    assertThat(client.kv().scanPrefix("scheduler/")).isEmpty();
  }

  @Test
  void example_of_a_snapshot() throws Exception {
    var member = client.maintenance().endpoints().getFirst();
    try (var snapshot = client.maintenance().snapshot(member);
        var file = Files.newOutputStream(Path.of(file("backup.db")))) {
      for (var bytes = snapshot.next(); bytes != null; bytes = snapshot.next()) {
        bytes.writeTo(file);
      }
    }
    assertThat(Files.size(Path.of(file("backup.db")))).isPositive();
  }

  @Test
  void a_scan_returns_all_pages_as_of_one_revision() {
    int count = KeyScan.PAGE + 10;
    for (int i = 0; i < count; i += 100) {
      var batch = new KvBatch();
      for (int j = i; j < Math.min(count, i + 100); j++) {
        batch.put("long-scan/%05d".formatted(j), "old");
      }
      var _ = client.kv().txn(batch);
    }
    var pairs = client.kv().scanPrefix("long-scan/");
    var _ = client.kv().put("long-scan/%05d".formatted(count - 1), "new");
    assertThat(pairs.stream().map(pair -> pair.getValue().toStringUtf8()))
        .hasSize(count)
        .containsOnly("old");
    assertThat(client.kv().deletePrefix("long-scan/").getDeleted()).isEqualTo(count);
  }

  @Test
  void concurrent_transactions_lose_no_update() {
    int threads = 4;
    int rounds = 10;
    var all = new ArrayList<CompletableFuture<Void>>();
    for (int i = 0; i < threads; i++) {
      all.add(
          CompletableFuture.runAsync(() -> {
            for (int round = 0; round < rounds; round++) {
              client.transact(tx -> {
                int count = Integer.parseInt(tx.get("counter").orElse("0"));
                tx.put("counter", Integer.toString(count + 1));
                return count;
              });
            }
          }));
    }
    all.forEach(CompletableFuture::join);
    assertThat(client.kv().get("counter").orElseThrow().getValue().toStringUtf8())
        .isEqualTo(Integer.toString(threads * rounds));
  }

  /// In its first run, the block reads `x`, then another client changes one key, then the block
  /// reads `y` and writes `z`.
  @ParameterizedTest
  @CsvSource({"x, '1 0'", "y, '0 1'", "z, '0 0'"})
  void a_change_of_a_read_or_written_key_repeats_the_block(String changed, String expectedReads) {
    for (var key : List.of("x", "y", "z")) {
      client.kv().put("level/" + key, "0");
    }
    var runs = new AtomicInteger();
    var reads =
        client.transact(tx -> {
          var x = tx.get("level/x").orElseThrow();
          if (runs.incrementAndGet() == 1) {
            client.kv().put("level/" + changed, "1");
          }
          var y = tx.get("level/y").orElseThrow();
          tx.put("level/z", "2");
          return x + " " + y;
        });
    assertThat(runs).hasValue(2);
    assertThat(reads).isEqualTo(expectedReads);
    assertThat(client.kv().get("level/z").orElseThrow().getValue().toStringUtf8()).isEqualTo("2");
  }

  /// In its first run, the block scans `a` and `b`, then another client changes a key of the range.
  @Test
  void a_change_in_a_scanned_range_repeats_the_block() {
    for (var change :
        List.of(
            new KvBatch().put("range/c", "new"),
            new KvBatch().put("range/a", "changed"),
            new KvBatch().delete("range/b"))) {
      client.kv().deletePrefix("range/");
      client.kv().txn(new KvBatch().put("range/a", "1").put("range/b", "1"));
      var runs = new AtomicInteger();
      var seen =
          client.transact(tx -> {
            int count = tx.scanPrefix("range/").size();
            if (runs.incrementAndGet() == 1) {
              client.kv().txn(change);
            }
            tx.put("range-count", Integer.toString(count));
            return count;
          });
      assertThat(runs).as(change.request().toString()).hasValue(2);
      assertThat(seen).isEqualTo(values("range/").size());
    }
  }

  @Test
  void a_scan_in_a_transaction_shows_its_own_writes() {
    client.kv().txn(new KvBatch().put("mine/a", "1").put("mine/b", "1").put("mine/d", "1"));
    client.transact(tx -> {
      tx.put("mine/c", "2");
      tx.put("mine/b", "2");
      tx.delete("mine/a");
      tx.put("mines", "2");
      assertThat(tx.scanPrefix("mine/"))
          .extracting(pair -> pair.getKey().toStringUtf8() + pair.getValue().toStringUtf8())
          .containsExactly("mine/b2", "mine/c2", "mine/d1");
      return 0;
    });
    assertThat(values("mine/")).containsExactly("2", "2", "1");
  }

  @Test
  void a_transaction_sees_its_own_writes_and_writes_nothing_after_an_exception() {
    client.kv().put("own/a", "1");
    assertThatThrownBy(() ->
            client.transact(tx -> {
              tx.put("own/b", "2");
              tx.delete("own/a");
              assertThat(tx.get("own/a")).isEmpty();
              assertThat(tx.get("own/b")).contains("2");
              throw new IllegalStateException("changed its mind");
            }))
        .hasMessage("changed its mind");
    assertThat(values("own/")).containsExactly("1");
  }

  @Tag("long")
  @Test
  void a_transaction_that_always_conflicts_ends_with_the_reason() {
    var runs = new AtomicInteger();
    assertThatThrownBy(() ->
            client.transact(tx -> {
              tx.put("busy", tx.get("busy").orElse(""));
              return client.kv().put("busy", Integer.toString(runs.incrementAndGet()));
            }))
        .isInstanceOfSatisfying(
            ClientException.Rejected.class,
            e -> assertThat(e.code()).isEqualTo(Status.Code.ABORTED))
        .hasMessageContaining("nothing was written");
    assertThat(runs).hasValue(100);
  }
}
