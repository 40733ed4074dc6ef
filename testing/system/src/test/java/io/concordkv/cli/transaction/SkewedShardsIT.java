package io.concordkv.cli.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.coordination.Locks;
import io.concordkv.client.kv.LockLostException;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.client.transaction.TransactionPriority;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The calls of the Java client that the contract has no command for. In the keyspace `sharded`,
/// the shard of [#AHEAD] has far higher revisions than that of [#behind].
final class SkewedShardsIT {
  @RegisterExtension static final TestCluster NODE = TestCluster.of("skewed-shards", 1);

  private static final String AHEAD = "{0}/";
  private static String behind = "";

  private final AtomicInteger runs = new AtomicInteger();

  @BeforeAll
  static void createKeyspaces() {
    NODE.ok("keyspace create ordinary --transactions");
    NODE.ok("keyspace create other --transactions");
    NODE.ok("keyspace create sharded --shards=2 --by=hash:tag");
    var kv = client("sharded").kv();
    IntStream.range(0, 300).forEach(_ -> kv.put(AHEAD + "filler", ""));
    behind =
        IntStream.range(1, 100)
            .mapToObj(tag -> "{" + tag + "}/")
            .filter(tag -> kv.put(tag + "filler", "").getHeader().getRevision() < 300)
            .findFirst()
            .orElseThrow();
  }

  private static ConcordClient client(String keyspace) {
    return NODE.client(NODE.options(0).withKeyspace(keyspace));
  }

  /// Writes the values 1 to 3 to a key in each shard, the one that is behind first.
  private static List<String> keys(ConcordClient client, String name) {
    var keys = List.of(behind + name, AHEAD + name);
    IntStream.rangeClosed(1, 3).forEach(i -> keys.forEach(key -> client.kv().put(key, "" + i)));
    return keys;
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  @Test
  void a_block_reads_the_latest_values_in_one_run() {
    var keys = keys(client("sharded"), "level");
    for (var order : List.of(keys, keys.reversed())) {
      var found =
          client("sharded")
              .transact(tx -> {
                runs.incrementAndGet();
                return order.stream().map(key -> tx.get(key).orElse("none")).toList();
              });
      assertThat(found).containsExactly("3", "3");
    }
    assertThat(runs).hasValue(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"ordinary", "sharded"})
  void a_block_runs_again_if_its_first_read_changes_before_it_spans(String keyspace) {
    var client = client(keyspace);
    var keys = keys(client, "changed");
    for (boolean readsSecond : List.of(true, false)) {
      runs.set(0);
      client.kv().put(keys.get(0), "1");
      client.transact(tx -> {
        var first = tx.get(keys.get(0)).orElseThrow();
        if (runs.incrementAndGet() == 1) {
          client.kv().put(keys.get(0), "2");
        }
        if (readsSecond) {
          tx.in("other").get("key");
        }
        tx.put(keys.get(1), first);
        return true;
      });
      assertThat(client.kv().getText(keys.get(1))).hasValue("2");
      assertThat(runs).hasValue(2);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"ordinary", "sharded"})
  void a_block_fetches_locks_and_names_its_own_keyspace(String keyspace) {
    var client = client(keyspace);
    var keys = keys(client, "fetch");
    var stored = client.kv().get(keys.get(1)).orElseThrow();
    Function<Transaction, String> block =
        tx -> {
          tx.fetch(keys.get(0), keys.get(1));
          assertThat(tx.modRevision(stored.getKey())).isEqualTo(stored.getModRevision());
          tx.put(keys.get(0), tx.getForUpdate(keys.get(1)).orElseThrow() + "!");
          tx.in("other").put(keyspace, "done");
          return tx.in(keyspace).get(keys.get(0)).orElseThrow();
        };

    assertThat(client.transact(block)).isEqualTo("3!");
    assertThat(client.transact(TransactionPriority.HIGH, block)).isEqualTo("3!");
    assertThat(client.kv().getTexts(keys)).isEqualTo(Map.of(keys.get(0), "3!", keys.get(1), "3"));
    assertThat(client("other").kv().getText(keyspace)).hasValue("done");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ordinary", "sharded"})
  void a_block_fetches_and_deletes_prefixes_in_all_shards(String keyspace) {
    var client = client(keyspace);
    var keys = keys(client, "prefixes");
    var found =
        client.transact(tx -> {
          tx.fetchPrefixes(keys.get(0), keys.get(1));
          tx.put(keys.get(0), tx.get(keys.get(1)).orElseThrow() + "!");
          tx.deletePrefix(keys.get(1));
          return List.of(tx.scanTexts(keys.get(0)), tx.scanTexts(keys.get(1)));
        });
    assertThat(found).containsExactly(Map.of(keys.get(0), "3!"), Map.of());
    assertThat(client.kv().getTexts(keys)).isEqualTo(Map.of(keys.get(0), "3!"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"ordinary", "sharded"})
  void a_guard_holds_until_the_commit(String keyspace) throws InterruptedException {
    var client = client(keyspace);
    try (var lock = new Locks(client).acquire(AHEAD + "lock", Duration.ofMinutes(1))) {
      assertThatThrownBy(() ->
              client.transact(tx -> {
                tx.guard(lock);
                client.kv().delete(lock.key());
                tx.put(behind + "guarded", "");
                return true;
              }))
          .isInstanceOf(LockLostException.class);
      assertThatThrownBy(lock::close).isInstanceOf(LockLostException.class);
    }
    assertThat(client.kv().get(behind + "guarded")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ordinary", "sharded"})
  void a_lease_lists_its_keys_in_all_shards(String keyspace) {
    var client = client(keyspace);
    long id = client.lease().grant(60).getID();
    var keys = List.of(bytes(behind + "leased"), bytes(AHEAD + "leased"));
    keys.forEach(key -> client.kv().put(PutRequest.newBuilder().setKey(key).setLease(id).build()));

    assertThat(client.lease().keepAliveOnce(id).getTTL()).isEqualTo(60);
    assertThat(client.lease().timeToLive(id, true).getKeysList()).hasSameElementsAs(keys);
    assertThat(client.lease().list().getLeasesList()).anyMatch(lease -> lease.getID() == id);
    client.lease().revoke(id);
    assertThat(client.kv().getAll(keys)).isEmpty();
  }

  @Test
  void a_key_under_two_names_of_its_keyspace_is_refused() {
    assertThatThrownBy(() ->
            NODE.client()
                .transact(tx -> {
                  tx.put("key", "1");
                  return tx.in("default").get("key");
                }))
        .hasMessageContaining("use one of the two forms");
  }

  @Test
  void a_compaction_at_a_revision_names_the_call_that_works() {
    var request = CompactionRequest.newBuilder().setRevision(2).build();
    assertThatThrownBy(() -> client("sharded").kv().compact(request))
        .hasMessageContaining("keyspace compact");
  }

  @Test
  void a_mirror_to_a_sharded_keyspace_names_the_option_that_works() {
    NODE.ok("keyspace create copy --shards=4");
    IntStream.range(0, 30).forEach(i -> keys(client("sharded"), "mirrored" + i));
    var ran =
        NODE.runAt(0, "--keyspace=sharded make-mirror --dest-keyspace=copy " + NODE.endpoint(0));
    assertThat(ran.err()).contains("--max-txn-ops=1");
    var itself = "--keyspace=sharded make-mirror --dest-keyspace=sharded " + NODE.endpoint(0);
    assertThat(NODE.runAt(0, itself).err()).contains("its own source");
  }

  @Test
  void a_range_of_one_shard_keeps_its_revisions_in_a_watch() throws InterruptedException {
    NODE.ok("keyspace create single --shards=1");
    var client = client("single");
    long first = client.kv().put("w/a", "1").getHeader().getRevision();
    client.kv().put("w/b", "2");
    try (var watcher = client.watch().prefix("w/", first + 1)) {
      var message = watcher.next();
      assertThat(message.getEventsList())
          .extracting(each -> each.getKv().getModRevision())
          .containsExactly(first + 1);
      assertThat(message.getHeader().getRevision()).isEqualTo(first + 1);
      assertThat(watcher.revision()).isEqualTo(first + 2);
      assertThat(watcher.cursor()).hasSize(1);
    }

    NODE.ok("keyspace compact single");
    try (var watcher = client.watch().prefix("w/", first)) {
      assertThatThrownBy(watcher::next)
          .isInstanceOfSatisfying(
              ClientException.Compacted.class,
              compacted -> assertThat(compacted.revision()).isGreaterThan(first));
    }
    try (var watcher = client("sharded").watch().prefix("w/", first)) {
      assertThatThrownBy(watcher::next).hasMessageContaining("snapshot");
    }
  }

  @Test
  void a_migration_to_a_sharded_keyspace_names_the_commands_that_work(@TempDir Path directory)
      throws IOException {
    var ran = NODE.runAt(0, "migrate from-etcd --to-keyspace=sharded --to=" + NODE.endpoint(0));
    assertThat(ran.err()).contains("unsharded keyspaces", "concord import");

    IntStream.range(0, 20).forEach(i -> client("other").kv().put("migrated/" + i, "v" + i));
    var file =
        Files.writeString(
            directory.resolve("keys.jsonl"), NODE.ok("--keyspace=other export migrated/"));
    NODE.ok("--keyspace=sharded import " + file);
    assertThat(client("sharded").kv().scanPrefix("migrated/").texts())
        .hasSize(20)
        .isEqualTo(client("other").kv().scanPrefix("migrated/").texts());
  }

  @Test
  void a_block_within_one_shard_needs_no_setting() {
    NODE.ok("keyspace create plain --shards=2 --by=hash:tag --transactions=false");
    var client = client("plain");
    for (int i = 0; i < 2; i++) {
      client.transact(tx -> {
        tx.put(AHEAD + "c", tx.get(AHEAD + "a").orElse("") + tx.get(AHEAD + "c").orElse("") + "x");
        return true;
      });
    }
    assertThat(client.kv().getText(AHEAD + "c")).hasValue("xx");
  }

  @Test
  void a_transaction_with_writes_in_all_shards_still_commits_after_a_split() {
    NODE.ok("keyspace create wide --shards=16");
    var client = client("wide");
    for (var value : List.of("before", "after")) {
      client.transact(tx -> {
        IntStream.range(0, 200).forEach(i -> tx.put("key/" + i, value));
        return true;
      });
      assertThat(client.kv().scanPrefix("key/").texts().values()).hasSize(200).containsOnly(value);
      NODE.ok("shard split " + NODE.client().keyspaces().describe("wide").getShards(0).getId());
    }
  }

  @Test
  void a_client_reads_an_old_value_in_a_batch() {
    var kv = client("sharded").kv();
    long revision = kv.put(AHEAD + "old", "1").getHeader().getRevision();
    kv.put(AHEAD + "old", "2");
    var read = RangeRequest.newBuilder().setKey(bytes(AHEAD + "old")).setRevision(revision);
    var batch = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestRange(read));
    assertThat(kv.txn(batch.build()).getResponses(0).getResponseRange().getKvs(0).getValue())
        .isEqualTo(bytes("1"));
  }
}
