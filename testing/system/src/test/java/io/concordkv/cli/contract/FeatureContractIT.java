package io.concordkv.cli.contract;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.concordkv.cli.cluster.TestCluster.READY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.coordination.Locks;
import io.concordkv.client.kv.AddOptions;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyHistoryRequest;
import io.concordkv.proto.v1.ListKeysRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/// Runs the basic case of each feature in each [Place]. A place without the feature must give the
/// documented refusal. All cases share one cluster, so each has a prefix of its own.
@ParameterizedClass(name = "{0}")
@EnumSource(Place.class)
final class FeatureContractIT {
  /// The keys of a case. In the sharded keyspace, they lie in several shards.
  private static final List<String> LETTERS = List.of("a", "b", "c", "d", "e", "f");

  private static final Duration HOUR = Duration.ofHours(1);

  @RegisterExtension
  static final TestCluster NODES =
      TestCluster.of(
              "contract",
              3,
              "--bcrypt-cost=4",
              "--balancing=off",
              "--plugin-dir="
                  + Path.of(System.getProperty("concord.root", "../.."), "plugins/target/shipped"))
          .withUsers();

  private final Place place;
  private final PlaceCalls calls;
  private final ConcordClient ann;

  FeatureContractIT(Place place) {
    this.place = place;
    calls = new PlaceCalls(NODES, place, place.keyspace);
    ann = calls.open();
  }

  @BeforeAll
  static void createPlaces() {
    for (var place : Place.values()) {
      NODES.ok(
          place == Place.DEFAULT
              ? "keyspace alter default --transactions"
              : "keyspace create %s --transactions %s %s"
                  .formatted(place.keyspace, place.layout, place.protection()));
      new PlaceCalls(NODES, place, place.keyspace).admitAnn();
    }
  }

  @AfterEach
  void closeClient() {
    ann.close();
  }

  private void fill(String prefix) {
    LETTERS.forEach(letter -> ann.kv().put(prefix + letter, letter));
  }

  private static List<String> values(Iterable<KeyValue> pairs) {
    var values = new ArrayList<String>();
    pairs.forEach(pair -> values.add(pair.getValue().toStringUtf8()));
    return values;
  }

  private List<String> scan(String prefix) {
    return values(ann.kv().scanPrefix(prefix));
  }

  @Test
  void keys_are_read_scanned_in_order_and_deleted() {
    fill("keys/");
    assertThat(ann.kv().get("keys/b").orElseThrow().getValue().toStringUtf8()).isEqualTo("b");
    assertThat(scan("keys/")).isEqualTo(LETTERS);
    assertThat(calls.asAnn("get keys/ --prefix --limit=2 --print-value-only").succeeded())
        .isEqualTo("a\nb\n");
    assertThat(ann.kv().delete("keys/b").getDeleted()).isOne();
    assertThat(ann.kv().get("keys/b")).isEmpty();
    assertThat(ann.kv().deletePrefix("keys/").getDeleted()).isEqualTo(5);
    assertThat(scan("keys/")).isEmpty();
  }

  @Test
  void each_method_refuses_users_with_too_few_rights() throws IOException {
    try (var methods = new MethodPermissions(NODES, place, calls)) {
      methods.checkKeys();
      methods.checkLeasesAndLocks();
      methods.checkAdministration();
    }
  }

  @Test
  void a_batch_follows_its_condition() {
    var first =
        new KvBatch()
            .ifAbsent("batch/{x}/1")
            .put("batch/{x}/1", "1")
            .put("batch/{x}/2", "2")
            .otherwise()
            .delete("batch/{x}/2");
    assertThat(ann.kv().txn(first).getSucceeded()).isTrue();
    assertThat(scan("batch/")).containsExactly("1", "2");
    assertThat(ann.kv().txn(first).getSucceeded()).isFalse();
    assertThat(scan("batch/")).containsExactly("1");
  }

  @Test
  void a_batch_of_any_keys_needs_a_single_shard() {
    var batch = new KvBatch();
    LETTERS.forEach(letter -> batch.put("spread/" + letter, letter));
    if (place == Place.SHARDED) {
      assertThatThrownBy(() -> ann.kv().txn(batch))
          .isInstanceOf(ClientException.Rejected.class)
          .hasMessageContaining("several shards");
      assertThat(scan("spread/")).isEmpty();
    } else {
      ann.kv().txn(batch);
      assertThat(scan("spread/")).isEqualTo(LETTERS);
    }
  }

  @Test
  void a_transaction_runs_again_after_a_conflict() {
    ann.kv().put("stm/{x}/from", "old");
    var seen = new ArrayList<String>();
    ann.transact(tx -> {
      seen.add(tx.get("stm/{x}/from").orElseThrow());
      if (seen.size() == 1) {
        ann.kv().put("stm/{x}/from", "new");
      }
      tx.put("stm/{x}/to", seen.getLast());
      return true;
    });
    assertThat(seen).containsExactly("old", "new");
    assertThat(scan("stm/")).containsExactly("new", "new");
  }

  @Test
  void a_transaction_of_the_store_changes_any_keys() {
    fill("store/");
    ann.transact(tx -> {
      for (var letter : LETTERS) {
        var key = "store/" + letter;
        tx.in(place.keyspace).put(key, tx.in(place.keyspace).get(key).orElseThrow() + "2");
      }
      return true;
    });
    assertThat(scan("store/")).containsExactly("a2", "b2", "c2", "d2", "e2", "f2");
  }

  @Test
  void adds_work_alone_and_in_transactions() {
    assertThat(calls.asAnn("add sum/a 5").succeeded()).isEqualTo("5\n");
    ann.transact(tx -> {
      LETTERS.forEach(letter -> tx.add("sum/" + letter, 1));
      return true;
    });
    ann.transact(tx -> {
      LETTERS.forEach(letter -> tx.in(place.keyspace).add("sum/" + letter, -2, -1, 4));
      return true;
    });

    assertThat(scan("sum/")).containsExactly("4", "-1", "-1", "-1", "-1", "-1");
  }

  @Test
  void an_add_to_a_text_key_has_bounds_and_a_lease() {
    long lease = ann.lease().grant(600).getID();
    var options = AddOptions.DEFAULT.withMax(1).withLease(lease);
    assertThat(ann.kv().add("leased-sum/a", 1, options)).isOne();
    assertThatThrownBy(() -> ann.kv().add("leased-sum/a", 1, options))
        .hasMessageContaining("out of bounds");
    ann.transact(tx -> {
      tx.add("leased-sum/b", 1, options);
      return true;
    });

    assertThat(ann.kv().scanPrefix("leased-sum/"))
        .extracting(pair -> pair.getLease())
        .containsExactly(lease, lease);
  }

  /// The client computes such an add, so its commit must check the key.
  @Test
  void an_add_to_a_key_that_was_read_is_atomic() {
    var seen = new ArrayList<String>();
    ann.transact(tx -> {
      seen.add(tx.get("unchecked").orElse("none"));
      if (seen.size() == 1) {
        ann.kv().add("unchecked", 10);
      }
      tx.add("unchecked", 1);
      return true;
    });

    assertThat(scan("unchecked")).containsExactly("11");
  }

  @Test
  void a_watch_after_a_scan_gets_each_later_change() throws InterruptedException {
    ann.kv().put("watch/old", "");
    var pairs = ann.kv().scanPrefix("watch/");
    assertThat(values(pairs)).hasSize(1);
    fill("watch/");
    var events = new ArrayList<String>();
    try (var watcher = ann.watch().after(pairs)) {
      ann.kv().delete("watch/old");
      while (events.size() <= LETTERS.size()) {
        for (var event : Objects.requireNonNull(watcher.poll(READY)).getEventsList()) {
          events.add(event.getType() + event.getKv().getValue().toStringUtf8());
        }
      }
    }
    var expected = List.of("PUTa", "PUTb", "PUTc", "PUTd", "PUTe", "PUTf", "DELETE");
    if (place == Place.SHARDED) {
      assertThat(events).containsExactlyInAnyOrderElementsOf(expected);
    } else {
      assertThat(events).isEqualTo(expected);
    }
  }

  @Test
  void a_local_copy_follows_its_keys() {
    ann.kv().put("copy/old", "old");
    try (var copy = ann.watch().copy("copy/")) {
      assertThat(values(copy.pairs())).containsExactly("old");
      fill("copy/");
      ann.kv().delete("copy/old");
      Eventually.until(() -> values(copy.pairs()), LETTERS::equals);
      assertThat(copy.stale()).isFalse();
    }
  }

  @Test
  void the_revocation_of_a_lease_deletes_its_keys() {
    long lease = ann.lease().grant(HOUR.toSeconds()).getID();
    for (var letter : LETTERS) {
      ann.kv().txn(new KvBatch().put(copyFromUtf8("lease/" + letter), copyFromUtf8(letter), lease));
    }
    assertThat(ann.lease().keepAliveOnce(lease).getTTL()).isEqualTo(HOUR.toSeconds());
    assertThat(ann.lease().timeToLive(lease, true).getKeysList()).hasSameSizeAs(LETTERS);
    ann.lease().revoke(lease);
    assertThat(scan("lease/")).isEmpty();
  }

  @Test
  void a_key_ends_after_its_time_to_live() {
    ann.kv().put("ttl/long", "long", HOUR);
    long lease = ann.kv().get("ttl/long").orElseThrow().getLease();
    assertThat(ann.lease().timeToLive(lease, false).getGrantedTTL()).isEqualTo(HOUR.toSeconds());
    ann.kv().put("ttl/short", "short", Duration.ofSeconds(2));
    Eventually.until(() -> scan("ttl/"), List.of("long")::equals);
  }

  @Test
  void a_lock_has_one_holder() throws InterruptedException {
    var locks = new Locks(ann);
    if (place == Place.SHARDED) {
      assertThatThrownBy(() -> locks.acquire("lock", HOUR))
          .isInstanceOf(ClientException.Rejected.class)
          .hasMessageContaining("use a name such as \"{lock}\"");
    }
    var first = locks.acquire("{lock}", HOUR);
    var guarded = new KvBatch().ifTrue(first.guard()).put("{lock}-guarded", "");
    try (first) {
      assertThat(locks.tryAcquire("{lock}", HOUR, Duration.ofMillis(100))).isEmpty();
      assertThat(ann.kv().txn(guarded).getSucceeded()).isTrue();
    }
    try (var second = locks.acquire("{lock}", HOUR)) {
      assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
      assertThat(ann.kv().txn(guarded).getSucceeded()).isFalse();
    }
  }

  @Test
  void a_validator_refuses_invalid_values() {
    ann.kv().put("valid/old", "text");
    calls
        .asRoot("validator create v --prefix=valid/ --set=schema={\"type\":\"integer\"}")
        .succeeded();
    for (var letter : LETTERS) {
      ann.kv().put("valid/" + letter, "1");
      assertThatThrownBy(() -> ann.kv().put("valid/" + letter, "1.5"))
          .hasMessageContaining("validator v refuses the value");
    }
    assertThatThrownBy(() -> ann.kv().add("valid/a", 1))
        .isInstanceOfSatisfying(
            ClientException.Rejected.class,
            refused -> assertThat(refused.errorName()).isEqualTo("ADD_TO_VALIDATED_KEY"));
    assertThat(ann.kv().add("validless", 1)).isOne();
    ann.transact(tx -> {
      tx.add("valid/a", 1);
      return tx.get("valid/a");
    });
    assertThat(ann.kv().getText("valid/a")).hasValue("2");
    var checked = calls.asRoot("validator check v");
    assertThat(checked.exit()).isOne();
    assertThat(checked.out()).contains("valid/old").doesNotContain("valid/a");
    calls.asRoot("validator drop v").succeeded();
    ann.kv().put("valid/a", "1.5");
  }

  @Test
  void an_index_finds_keys_from_before_and_after_its_creation() {
    ann.kv().put("index/old", "{\"text\":\"rye bread\",\"n\":9}");
    calls.asRoot("index create i --prefix=index/ --text=text --number=n").succeeded();
    for (int n = 0; n < LETTERS.size(); n++) {
      var text = n % 2 == 0 ? "fresh bread" : "tea";
      ann.kv().put("index/" + LETTERS.get(n), "{\"text\":\"%s\",\"n\":%d}".formatted(text, n));
    }
    assertThat(
            calls.asAnn("index search i bread --where=n>0 --order=n:desc --keys-only").succeeded())
        .isEqualTo("index/old\nindex/e\nindex/c\n");
    calls.asRoot("index drop i").succeeded();
  }

  /// Series need a keyspace of their own, so the case creates one of the same kind.
  @Test
  void series_are_appended_and_read_in_a_keyspace_of_their_own() {
    assertThat(calls.asAnn("series append " + place.keyspace + " heat 1").err())
        .contains("this keyspace is not for series");
    if (place == Place.DEFAULT) {
      return;
    }
    var name = place.keyspace + "-series";
    NODES.ok(
        "series create "
            + name
            + (place == Place.SHARDED ? " --shards=2 " : " ")
            + place.protection());
    if (place == Place.NO_REPLICA) {
      NODES.ok("keyspace alter " + name + " " + place.layout);
    }
    var series = new PlaceCalls(NODES, place, name);
    series.admitAnn();
    for (var point :
        List.of(
            "heat{room=\"a\"} 20 --time=2026-03-01T10:05:00Z",
            "heat{room=\"a\"} 22 --time=2026-03-01T10:35:00Z",
            "heat{room=\"b\"} 5 --time=2026-03-01T10:05:00Z")) {
      series.asAnn("series append " + name + " " + point).succeeded();
    }
    assertThat(series.asAnn("series range " + name + " heat --step=1h --avg").succeeded().lines())
        .containsExactlyInAnyOrder(
            "heat{room=\"a\"} 2026-03-01T10:00:00Z 21", "heat{room=\"b\"} 2026-03-01T10:00:00Z 5");
  }

  @Test
  void the_inspection_lists_keys_and_their_versions() {
    fill("seen/in/");
    ann.kv().put("seen/in/a", "later");
    var folder =
        ListKeysRequest.newBuilder()
            .setPrefix(copyFromUtf8("seen/"))
            .setSeparator(copyFromUtf8("/"));
    assertThat(ann.inspection().listKeys(folder.build()).getRowsList())
        .map(row -> row.getName().toStringUtf8() + " " + row.getKeyCount())
        .containsExactly("seen/in/ 6");
    var key = KeyHistoryRequest.newBuilder().setKey(copyFromUtf8("seen/in/a"));
    assertThat(ann.inspection().keyHistory(key.build()).getVersionsList())
        .map(version -> version.getValue().toStringUtf8())
        .containsExactly("later", "a");
  }

  @Test
  void du_sums_the_keys_and_the_history_of_each_folder() {
    fill("du/in/");
    ann.kv().put("du/in/a", "later");
    ann.kv().put("du/top", "1");
    assertThat(
            calls
                .asAnn("du du/")
                .succeeded()
                .lines()
                .map(line -> line.strip().replaceAll(" +", " ")))
        .containsExactly("KEYS LIVE HISTORY FOLDER", "6 52 B 8 B du/in/", "7 59 B 8 B total");
  }

  @Test
  void an_import_brings_back_the_keys_of_an_export(@TempDir Path directory) throws IOException {
    fill("export/");
    var file =
        Files.writeString(
            directory.resolve("keys.jsonl"), calls.asAnn("export export/").succeeded());
    assertThat(ann.kv().deletePrefix("export/").getDeleted()).isEqualTo(LETTERS.size());
    assertThat(calls.asAnn("import", file).succeeded())
        .isEqualTo("Rows imported: 6\nKeys created: 6, replaced: 0, skipped: 0\n");
    assertThat(scan("export/")).isEqualTo(LETTERS);
  }

  @Test
  void a_restore_replaces_the_keyspace_by_its_backup(@TempDir Path repository) {
    fill("saved/");
    calls.asOperator("backup save --yes", repository).succeeded();
    ann.kv().delete("saved/a");
    ann.kv().put("saved/later", "later");
    calls
        .asOperator("backup restore --replace --keyspace=" + place.keyspace, repository)
        .succeeded();
    assertThat(scan("saved/")).isEqualTo(LETTERS);
  }
}
