package io.concordkv.cli.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.transaction.TransactionOptions;
import io.concordkv.client.transaction.TransactionPriority;
import io.concordkv.proto.v1.KeyspaceSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Transactions over several keyspaces of three servers. The tests whose names begin with `example`
/// contain the examples of `docs/develop/transactions.md`.
final class TransactionsIT {
  private static final Path CHECKOUT = Path.of(System.getProperty("concord.root", "../.."));
  private static final Pattern EXAMPLE = Pattern.compile("(?s)```java\n(.*?)```");

  @RegisterExtension
  static final TestCluster NODES = TestCluster.of("transactions", 3, "--bcrypt-cost=4");

  /// Runs `concord` with the words of a command line.
  private String run(String words) {
    var arguments = new ArrayList<>(List.of(words.split(" ")));
    arguments.addFirst("--endpoints=" + NODES.endpoints());
    var ran = LocalCommand.run(arguments.toArray(String[]::new));
    assertThat(ran.exit()).as(words + ": " + ran.err()).isZero();
    return ran.out();
  }

  private String plain(int member) {
    return "127.0.0.1:" + NODES.clientPort(member - 1);
  }

  @Test
  void the_page_contains_the_examples_of_this_class() throws IOException {
    var source =
        Files.readString(
                CHECKOUT.resolve(
                    "testing/system/src/test/java/io/concordkv/cli/transaction/TransactionsIT.java"))
            .replaceAll("\\s", "");
    var page = Files.readString(CHECKOUT.resolve("docs/develop/transactions.md"));
    var examples = EXAMPLE.matcher(page).results().map(found -> found.group(1)).toList();
    assertThat(examples).hasSize(6);
    for (var example : examples) {
      var body =
          example
              .replaceAll("(?s)^import .*\nvoid main\\(\\) throws Exception \\{(.*)}", "$1")
              .replace("\"127.0.0.1:2379\"", "plain(1)")
              .replace("\"127.0.0.1:22379\"", "plain(2)")
              .replace("\"127.0.0.1:32379\"", "plain(3)");
      assertThat(source).as(example).contains(body.replaceAll("\\s", ""));
    }
  }

  @Test
  void example_of_a_commit_over_two_keyspaces() {
    assertThat(run("keyspace create orders --transactions")).isEqualTo("Keyspace orders created\n");
    run("keyspace create shipping --transactions");
    run("--keyspace=orders put stock/apples 5");
    try (var client = ConcordClient.open(plain(1), plain(2), plain(3))) {
      int left =
          client.transact(tx -> {
            var orders = tx.in("orders");
            int stock = Integer.parseInt(orders.get("stock/apples").orElse("0"));
            if (stock > 0) {
              orders.put("stock/apples", Integer.toString(stock - 1));
              tx.in("shipping").put("parcel/17", "apples");
            }
            return stock - 1;
          });
      IO.println("apples left: " + left);
    }
    assertThat(run("--keyspace=orders get stock/apples")).isEqualTo("stock/apples\n4\n");
    exampleOfLocks();
    assertThat(run("--keyspace=orders get stock/apples")).isEqualTo("stock/apples\n3\n");
    exampleOfOptions();
    exampleOfAdds();
    run("--keyspace=orders put stock/apples 4");
    assertThat(run("--keyspace=shipping get parcel/17")).isEqualTo("parcel/17\napples\n");
    assertThat(commit("4")).isEqualTo("SUCCESS\n");
    assertThat(commit("4"))
        .isEqualTo("FAILURE\ncomparison 1 is false: orders value(\"stock/apples\") = \"4\"\n");
    assertThat(run("--keyspace=shipping get parcel/18")).isEqualTo("parcel/18\napples\n");
    Eventually.holds(
        "the transaction has released its locks",
        Duration.ofSeconds(20),
        () -> run("transaction list").isEmpty());
  }

  @Tag("long")
  @Test
  void writers_do_not_starve_a_transaction_that_scans_several_ranges() throws InterruptedException {
    var keyspaces = List.of("scanned-1", "scanned-2");
    keyspaces.forEach(name -> run("keyspace create " + name + " --transactions"));
    try (var client = ConcordClient.open(plain(1), plain(2), plain(3))) {
      var stop = new AtomicBoolean();
      var commits = new AtomicInteger();
      Runnable write =
          () ->
              client.transact(tx -> {
                var value = Integer.toString(commits.incrementAndGet());
                keyspaces.forEach(
                    name -> List.of("a/1", "b/1").forEach(key -> tx.in(name).put(key, value)));
                return value;
              });
      write.run();
      var writer =
          Thread.startVirtualThread(() -> {
            while (!stop.get()) {
              write.run();
            }
          });
      try {
        for (int i = 0; i < 10; i++) {
          var runs = new AtomicInteger();
          var values =
              client.transact(tx -> {
                runs.incrementAndGet();
                return keyspaces.stream()
                    .flatMap(
                        name -> Stream.of("a/", "b/").map(each -> tx.in(name).scanPrefix(each)))
                    .map(pairs -> pairs.getFirst().getValue())
                    .distinct()
                    .toList();
              });
          assertThat(values).as("all ranges at one point in time").hasSize(1);
          assertThat(runs.get())
              .as("one run for each range, and one if locks failed")
              .isLessThanOrEqualTo(6);
        }
      } finally {
        stop.set(true);
        writer.join();
      }
    }
  }

  @Test
  void example_of_a_repeated_transaction() {
    try (var client = ConcordClient.open(plain(1))) {
      for (int call = 0; call < 2; call++) {
        var id = UUID.randomUUID().toString();
        try {
          client.transact(
              "order/17",
              tx -> {
                tx.put("invoices/" + id, "apples");
                tx.setResult(id);
                return null;
              });
          IO.println("new invoice " + id);
        } catch (ClientException.Rejected rejected) {
          if (!rejected.errorName().equals("ALREADY_COMMITTED")) {
            throw rejected;
          }
          IO.println("earlier invoice " + rejected.earlierResult().toStringUtf8());
        }
      }
      var invoices = client.transact(tx -> tx.scanTexts("invoices/"));
      assertThatThrownBy(() -> client.transact("order/17", tx -> 0))
          .isInstanceOfSatisfying(
              ClientException.Rejected.class,
              repeated ->
                  assertThat(invoices)
                      .containsOnlyKeys("invoices/" + repeated.earlierResult().toStringUtf8()));
    }
  }

  private void exampleOfOptions() {
    try (var client = ConcordClient.open(plain(1))) {
      var options =
          TransactionOptions.DEFAULT
              .withTimeout(Duration.ofMinutes(1))
              .withIdempotencyKey("restock/4");
      client.transact(
          options,
          tx -> {
            tx.add("stock/pears", 10);
            return null;
          });
      assertThatThrownBy(() -> client.transact(options, _ -> 0))
          .hasMessageContaining("committed before");
      assertThat(client.kv().getText("stock/pears")).hasValue("10");
    }
  }

  private void exampleOfAdds() {
    assertThat(run("--keyspace=orders add --min=0 stock/apples -1")).isEqualTo("2\n");
    try (var client = ConcordClient.open(plain(1))) {
      client.transact(tx -> {
        tx.in("orders").add("stock/apples", -1, 0, Long.MAX_VALUE);
        tx.in("shipping").add("parcels", 1);
        return null;
      });
    }
    assertThat(run("--keyspace=shipping get parcels")).isEqualTo("parcels\n1\n");
    assertThat(run("--keyspace=orders add stock/apples 2")).isEqualTo("3\n");
  }

  private void exampleOfLocks() {
    try (var client = ConcordClient.open(plain(1))) {
      client.transact(
          TransactionPriority.HIGH,
          tx -> {
            var orders = tx.in("orders");
            int stock = Integer.parseInt(orders.getForUpdate("stock/apples").orElse("0"));
            orders.put("stock/apples", Integer.toString(stock - 1));
            return stock;
          });
    }
  }

  /// The commit of the page, if there are `stock` apples.
  private String commit(String stock) {
    var input =
        """
        orders value("stock/apples") = "%s"

        orders put stock/apples 3
        shipping put parcel/18 apples
        """
            .formatted(stock);
    var words = List.of("--endpoints=" + NODES.endpoints(), "transaction", "commit");
    var ran = LocalCommand.run(Map.of(), input, words);
    assertThat(ran.exit()).as(ran.err()).isZero();
    return ran.out() + ran.err();
  }

  @Test
  void each_keyspace_needs_a_user_of_its_own() {
    create("vault", true);
    create("journal", true);
    try (var vault = ConcordClient.open(ClientOptions.of(plain(1)).withKeyspace("vault"))) {
      vault.auth().addUser("root", "secret");
      vault.auth().grantRole("root", "root");
      vault.auth().enable();
    }
    var options = ClientOptions.of(plain(1));
    try (var client = ConcordClient.open(options)) {
      assertThatThrownBy(() -> move(client))
          .isInstanceOf(ClientException.Rejected.class)
          .hasMessageContaining("keyspace vault: etcdserver: user name is empty");
    }
    try (var client = ConcordClient.open(options.withUserOf("vault", "root", "secret"))) {
      move(client);
      assertThat(client.<String>transact(tx -> tx.in("vault").get("k").orElse(""))).isEqualTo("v");
    }
  }

  private void create(String name, boolean transactions) {
    try (var client = ConcordClient.open(plain(1))) {
      var settings = KeyspaceSettings.newBuilder().setTransactions(transactions).build();
      assertThat(client.keyspaces().create(name, settings).getSettings().getTransactions())
          .isEqualTo(transactions);
    }
  }

  private static void move(ConcordClient client) {
    client.transact(tx -> {
      tx.in("vault").put("k", "v");
      tx.in("journal").put("k", "v");
      return 0;
    });
  }

  @ParameterizedTest
  @CsvSource({
    "0, OUT_OF_BOUNDS, false",
    "none, NOT_AN_INTEGER, true",
    "-9223372036854775808, INTEGER_OVERFLOW, true"
  })
  void the_error_of_an_add_is_final_only_if_the_reads_hold(
      String stock, String error, boolean sharded) {
    var name = error.toLowerCase(Locale.ROOT).replace('_', '-');
    // With one copy, most members must read the stock from another one.
    var options = " --transactions --replicas=1" + (sharded ? " --shards=2" : "");
    var shop = name + "-shop";
    var orders = name + "-orders";
    run("keyspace create " + shop + options);
    run("keyspace create " + orders + options);
    run("--keyspace=" + shop + " put -- stock " + stock);
    for (int member = 1; member <= 3; member++) {
      var order = "order/" + member;
      try (var client = ConcordClient.open(plain(member))) {
        Function<Runnable, String> place =
            meanwhile ->
                client.transact(tx -> {
                  if (tx.in(orders).get(order).isPresent()) {
                    return "already placed";
                  }
                  meanwhile.run();
                  tx.in(orders).put(order, "placed");
                  tx.in(shop).add("stock", -1, 0, Long.MAX_VALUE);
                  return "placed";
                });
        assertThatThrownBy(() -> place.apply(() -> {}))
            .isInstanceOfSatisfying(
                ClientException.Rejected.class,
                rejected -> assertThat(rejected.errorName()).isEqualTo(error))
            .hasMessageContaining("key stock");
        assertThat(place.apply(() -> run("--keyspace=" + orders + " put " + order + " placed")))
            .isEqualTo("already placed");
      }
    }
    var input =
        "%s version(\"order/1\") = \"0\"\n\n%s add --min=0 stock -1\n".formatted(orders, shop);
    var words = List.of("--endpoints=" + NODES.endpoints(), "transaction", "commit");
    var ran = LocalCommand.run(Map.of(), input, words);
    assertThat(ran.out() + ran.err()).startsWith("FAILURE\ncomparison 1 is false");
  }

  @Test
  void example_of_users() {
    var options =
        ClientOptions.of(plain(1))
            .withUserOf("orders", "ann", "secret")
            .withUserOf("shipping", "ship", "secret");
    assertThat(options.keyspaceCredentials()).containsOnlyKeys("orders", "shipping");
    assertThat(options.toString()).doesNotContain("secret");
  }

  @Test
  void a_keyspace_without_the_setting_takes_no_part() {
    create("alone", false);
    try (var client = ConcordClient.open(plain(1))) {
      assertThatThrownBy(() ->
              client.transact(tx -> {
                tx.in("alone").put("k", "v");
                tx.in("default").put("k", "v");
                return 0;
              }))
          .hasMessageContaining("--transactions");
      assertThatThrownBy(() -> client.transact(tx -> tx.in("alone").getForUpdate("k")))
          .hasMessageContaining("--transactions");
    }
  }
}
