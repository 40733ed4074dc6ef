package io.concordkv.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.embedded.map.Codec;
import io.concordkv.embedded.map.StoredMap;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The examples of `docs/develop/embedded.md`, in a temporary directory.
final class EmbeddedPageIT {
  private static final Path CHECKOUT = Path.of(System.getProperty("concord.root", "../.."));
  private static final Pattern EXAMPLE = Pattern.compile("(?s)```java\n(.*?)```");

  @TempDir private Path directory;

  private Path at(String path) {
    return directory.resolve(path.replaceFirst("^/", ""));
  }

  /// Each line of an example of the page is a part of this file, except for spaces, comments and
  /// paths.
  @Test
  void the_page_contains_the_examples_of_this_class() throws IOException {
    var source =
        Files.readString(
            CHECKOUT.resolve(
                "lib/embedded/src/test/java/io/concordkv/embedded/EmbeddedPageIT.java"));
    var page = Files.readString(CHECKOUT.resolve("docs/develop/embedded.md"));
    var examples = EXAMPLE.matcher(page).results().map(found -> found.group(1)).toList();
    assertThat(examples).hasSize(4);
    for (var example : examples) {
      var body =
          example
              .replaceAll("(?s)^import .*\nvoid main\\(\\) \\{(.*)}", "$1")
              .replaceAll(" // .*", "")
              .replace("Path.of(", "at(")
              .replaceAll("Instant\\.parse\\(.*?\\)", "moment");
      assertThat(withoutSpaces(source))
          .as(example)
          .contains(body.lines().map(EmbeddedPageIT::withoutSpaces).toList());
    }
  }

  private static String withoutSpaces(String code) {
    return code.replaceAll("\\s", "");
  }

  @Test
  @SuppressWarnings("NullAway") // the account exists
  void example_of_a_first_program() {
    var options = Options.DEFAULT.withEngine("lsm").withDurability(Durability.GROUPED);
    try (var db = ConcordDb.open(at("accounts"), options)) {
      db.write(
          new WriteBatch()
              .put(Bytes.of("alice"), Bytes.of("10"))
              .put(Bytes.of("bob"), Bytes.of("0")));
      db.transact(
          Isolation.SERIALIZABLE,
          tx -> {
            var all = tx.get(Bytes.of("alice"));
            tx.put(Bytes.of("bob"), all);
            tx.put(Bytes.of("alice"), Bytes.of("0"));
            return all;
          });
      try (var accounts = db.scan(KeyRange.ALL, Order.ASCENDING)) {
        for (var account : accounts) {
          IO.println(account.getKey() + " = " + account.getValue());
        }
      }
    }
    try (var db = ConcordDb.open(at("accounts"), options)) {
      assertThat(db.get(Bytes.of("bob"))).isEqualTo(Bytes.of("10"));
    }
  }

  @Test
  void example_of_named_maps() {
    try (var db = ConcordDb.open(at("shop"))) {
      var stock = StoredMap.of(db, "stock", Codec.STRING, Codec.LONG);
      Codec<UUID> ids =
          Codec.of(id -> Bytes.of(id.toString()), bytes -> UUID.fromString(bytes.toUtf8()));
      var orders = StoredMap.of(db, "orders", Codec.LONG, ids);
      stock.put("apples", 10L);
      db.transact(
          Isolation.SERIALIZABLE,
          tx -> {
            orders.in(tx).set(17L, UUID.randomUUID());
            return stock.in(tx).merge("apples", -1L, Long::sum);
          });
      IO.println(orders.tailMap(10L).keySet());
      assertThat(stock.get("apples")).isEqualTo(9);
    }
  }

  @Test
  void example_of_encryption() throws IOException {
    Files.createDirectories(at("/etc/app"));
    Files.writeString(at("/etc/app/keys"), "first " + "0123456789abcdef".repeat(4) + "\n");
    var keys = Encryption.keysInFile(at("/etc/app/keys"));
    Encryption.use(at("/data"), keys);
    Encryption.use(at("/backups"), keys);
    try (var db = ConcordDb.open(at("/data"), Options.DEFAULT)) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      assertThat(db.get(Bytes.of("a"))).isEqualTo(Bytes.of("1"));
    }
  }

  @Test
  void example_of_backups() {
    var archived =
        BackupOptions.DEFAULT.withArchive(at("/archive")).withSegmentAge(Duration.ofMillis(20));
    Instant moment;
    try (var db = ConcordDb.open(at("/data/db"), Options.DEFAULT.withBackup(archived))) {
      db.put(Bytes.of("a"), Bytes.of("1"));
      db.backup(at("/backups/mon"), progress -> {});
      db.put(Bytes.of("b"), Bytes.of("1"));
      db.backup(at("/backups/tue"), at("/backups/mon"), progress -> {});
      moment = Instant.now();
      // The log has timestamps in milliseconds.
      while (Instant.now().toEpochMilli() <= moment.toEpochMilli()) {
        Thread.onSpinWait();
      }
      db.put(Bytes.of("c"), Bytes.of("1"));
      // This backup archives the log of the writes before it.
      db.backup(at("/backups/wed"), at("/backups/tue"), progress -> {});
    }
    Backups.verify(at("/backups/tue"));
    Backups.restore(at("/backups/tue"), at("/data/new"));
    Backups.restore(
        at("/backups/tue"), at("/data/noon"), at("/archive"), Until.time(moment), progress -> {});
    Backups.prune(at("/archive"), at("/backups/mon"));
    for (var restored : new String[] {"/data/new", "/data/noon"}) {
      try (var db = ConcordDb.open(at(restored), Options.DEFAULT)) {
        assertThat(db.count(KeyRange.ALL)).as(restored).isEqualTo(2);
      }
    }
  }
}
