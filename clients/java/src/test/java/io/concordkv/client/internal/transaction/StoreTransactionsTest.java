package io.concordkv.client.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.AddOptions;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.client.transaction.TransactionPriority;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.Priority;
import io.concordkv.proto.v1.TransactionRank;
import io.concordkv.proto.v1.Write;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StoreTransactionsTest {
  private final MemoryStore store = new MemoryStore();

  private <T extends @Nullable Object> T transact(Function<Transaction, T> block) {
    return store.transact(block);
  }

  @Test
  void writes_to_two_keyspaces_are_one_commit() {
    store.put("orders", "stock", "5");
    transact(tx -> {
      int stock = Integer.parseInt(tx.in("orders").get("stock").orElseThrow());
      tx.in("orders").put("stock", Integer.toString(stock - 1));
      tx.in("jobs").put("ship/1", "new");
      return null;
    });
    assertThat(store.commits).hasSize(1);
    assertThat(store.get("orders", "stock")).isEqualTo("4");
    assertThat(store.get("jobs", "ship/1")).isEqualTo("new");
  }

  @Test
  void scans_of_ranges_that_change_all_the_time_end_with_one_read_under_locks() {
    var keyspaces = List.of("a", "b", "c", "d");
    var runs = new AtomicInteger();
    var seen =
        transact(tx -> {
          runs.incrementAndGet();
          var values = new HashSet<Object>();
          for (var keyspace : keyspaces) {
            values.add(tx.in(keyspace).scanTexts("k"));
            var next = Integer.toString(store.reads.size());
            keyspaces.forEach(each -> store.put(each, "k", runs + "/" + keyspace + next));
          }
          return values;
        });
    assertThat(seen).as("all ranges at one point in time").hasSize(1);
    assertThat(runs).hasValue(keyspaces.size());
    assertThat(store.reads.getLast().getRangesList()).hasSameSizeAs(keyspaces);
    assertThat(store.commits).isEmpty();
  }

  /// The client's own keyspace needs only etcd's calls.
  @ParameterizedTest
  @ValueSource(strings = {"", "other"})
  void several_prefixes_are_fetched_in_one_request(String keyspace) {
    store.put(keyspace, "x/1", "1");
    store.put(keyspace, "y/1", "2");
    var pairs =
        transact(all -> {
          var tx = all.in(keyspace);
          tx.fetchPrefixes("x/", "z/", "y/", "x/");
          return List.of(tx.scanTexts("x/"), tx.scanTexts("z/"), tx.scanTexts("y/"));
        });
    assertThat(pairs).containsExactly(Map.of("x/1", "1"), Map.of(), Map.of("y/1", "2"));
    assertThat(store.requests).hasSize(1);
    assertThat(store.reads).hasSize(keyspace.isEmpty() ? 0 : 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "other"})
  void the_deletion_of_a_prefix_includes_own_writes_and_concurrent_ones(String keyspace) {
    List.of("p/old", "q").forEach(key -> store.put(keyspace, key, "1"));
    var runs = new AtomicInteger();
    transact(all -> {
      var tx = all.in(keyspace);
      tx.put("p/own", "1");
      tx.deletePrefix("p/");
      if (runs.incrementAndGet() == 1) {
        store.put(keyspace, "p/concurrent", "1");
      }
      return null;
    });
    Map<String, String> left = transact(tx -> tx.in(keyspace).scanTexts(""));
    assertThat(left).containsOnlyKeys("q");
  }

  @Test
  void a_block_runs_again_with_its_rank_and_a_new_key_after_a_conflict() {
    store.put("a", "k", "1");
    var seen = new ArrayList<String>();
    transact(tx -> {
      seen.add(tx.in("a").get("k").orElseThrow());
      if (seen.size() == 1) {
        store.put("a", "k", "2");
      }
      tx.in("b").put("copy", seen.getLast());
      return null;
    });
    assertThat(seen).containsExactly("1", "2");
    assertThat(store.get("b", "copy")).isEqualTo("2");
    assertThat(store.commits).extracting(CommitRequest::getIdempotencyKey).doesNotHaveDuplicates();
    assertThat(store.commits.getLast().getRank().getNumber()).isEqualTo(1);
  }

  /// Another client changes `a` and `b` together between the two reads.
  @Test
  void a_block_never_sees_values_that_did_not_exist_together() {
    store.put("a", "k", "1");
    store.put("b", "k", "1");
    var seen = new ArrayList<String>();
    transact(tx -> {
      var first = tx.in("a").get("k").orElseThrow();
      if (seen.isEmpty()) {
        seen.add("first run");
        store.put("a", "k", "2");
        store.put("b", "k", "2");
      }
      seen.add(first + tx.in("b").get("k").orElseThrow());
      return null;
    });
    assertThat(seen).containsExactly("first run", "22");
    assertThat(store.commits).isEmpty();
  }

  /// A missing key may have existed between two checks. Only the locks of a commit exclude this.
  @Test
  void missing_keys_of_two_keyspaces_are_checked_by_a_commit() {
    transact(tx -> tx.in("a").get("none").isEmpty() && tx.in("a").get("other").isEmpty());
    assertThat(store.commits).isEmpty();
    transact(tx -> tx.in("a").get("none").isEmpty() && tx.in("b").get("none").isEmpty());
    assertThat(store.commits).hasSize(1);
    assertThat(store.commits.get(0).getValidateCount()).isEqualTo(2);
    assertThat(store.commits.get(0).getWritesCount()).isZero();
  }

  /// The second key of `a` is older than the first read of `a`, so it was true at the read point.
  @Test
  void an_old_pair_of_a_known_keyspace_needs_no_check() {
    store.put("a", "old", "1");
    store.put("a", "k", "1");
    store.put("b", "k", "1");
    transact(tx -> tx.in("a").get("k").orElse("") + tx.in("b").get("k") + tx.in("a").get("old"));
    assertThat(store.reads).extracting(read -> read.getValidateCount()).containsExactly(0, 1, 0);
  }

  @Test
  void a_newer_pair_of_a_known_keyspace_moves_the_read_point() {
    store.put("a", "k", "1");
    store.put("b", "k", "1");
    var sums = new ArrayList<String>();
    transact(tx -> {
      var values = tx.in("a").get("k").orElse("") + tx.in("b").get("k").orElse("");
      if (sums.isEmpty()) {
        sums.add(values);
        store.put("a", "late", "1");
      }
      sums.add(values + tx.in("a").get("late").orElse(""));
      return null;
    });
    assertThat(sums).containsExactly("11", "111");
    assertThat(store.reads).extracting(read -> read.getValidateCount()).containsExactly(0, 1, 0, 2);
  }

  @Test
  void reads_see_the_writes_of_their_own_block() {
    store.put("a", "p/1", "old");
    store.put("a", "p/2", "old");
    var seen =
        transact(tx -> {
          tx.in("a").put("p/1", "new");
          tx.in("a").put("p/3", "new");
          tx.in("a").delete("p/2");
          tx.in("a").put("q", "other prefix");
          return List.of(tx.in("a").scanTexts("p/").toString(), tx.in("a").get("p/2").toString());
        });
    assertThat(seen.get(0)).contains("p/1", "p/3").doesNotContain("p/2", "other");
    assertThat(seen.getLast()).isEqualTo("Optional.empty");
  }

  @Test
  void a_new_key_in_a_scanned_range_is_a_conflict() {
    store.put("a", "p/1", "1");
    var counts = new ArrayList<Integer>();
    transact(tx -> {
      counts.add(tx.in("a").scanPrefix("p/").size());
      if (counts.size() == 1) {
        store.put("a", "p/2", "1");
      }
      tx.in("b").put("count", counts.getLast().toString());
      return null;
    });
    assertThat(counts).containsExactly(1, 2);
    assertThat(store.get("b", "count")).isEqualTo("2");
  }

  @Test
  void an_add_that_fails_on_an_outdated_read_runs_again() {
    store.put("", "stock", "0");
    var _ =
        store.transact(tx -> {
          if (tx.get("stock").orElseThrow().equals("0")) {
            store.put("", "stock", "5");
          }
          tx.add("stock", -1, 0, 9);
          return 0;
        });
    assertThat(store.get("", "stock")).isEqualTo("4");
  }

  @Test
  void an_exception_of_the_block_ends_the_transaction_without_a_write() {
    assertThatThrownBy(() ->
            transact(tx -> {
              tx.in("a").put("k", "1");
              throw new IllegalArgumentException("no");
            }))
        .hasMessage("no");
    assertThat(store.commits).isEmpty();
  }

  @Test
  void a_transaction_that_always_conflicts_ends_with_a_reason() {
    assertThatThrownBy(() ->
            transact(tx -> {
              tx.in("a").get(ByteString.copyFromUtf8("k"));
              store.put("a", "k", "other");
              tx.in("a").put("k", "mine");
              return null;
            }))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("in each of 100 runs");
  }

  private static KeyRange key(String keyspace, String key) {
    return KeyRange.newBuilder().setKeyspace(keyspace).setKey(ByteString.copyFromUtf8(key)).build();
  }

  @Test
  void a_read_for_an_update_locks_the_key_until_the_commit() {
    transact(tx -> {
      tx.in("b").put("copy", tx.in("a").getForUpdate("k").orElse("none"));
      return null;
    });
    var lock = store.locks.get(0);
    assertThat(lock.getRangesList()).containsExactly(key("a", "k"));
    assertThat(lock.getExclusive()).isTrue();
    // The commit with this rank ends the lock.
    assertThat(store.commits.get(0).getRank().getNumber()).isEqualTo(99);
    assertThat(store.released).isEmpty();
  }

  @Test
  void a_caught_failure_of_a_read_prevents_the_commit() {
    var denied = new IllegalArgumentException("denied");
    List<Consumer<Transaction>> reads =
        List.of(
            tx -> tx.in("a").get("k"),
            tx -> tx.in("a").getForUpdate("k"),
            tx -> tx.in("a").fetch("k"),
            tx -> tx.in("a").scanPrefix("k"),
            tx -> tx.in("a").fetchPrefixes("k"),
            tx -> tx.in("a").put("sum", "1"),
            tx -> tx.in("a").scanPrefix("sum"));
    for (var read : reads) {
      assertThatThrownBy(() ->
              transact(tx -> {
                tx.in("a").add("sum", 1);
                store.failure = denied;
                assertThatThrownBy(() -> read.accept(tx)).isSameAs(denied);
                store.failure = null;
                return null;
              }))
          .isSameAs(denied);
    }
    assertThat(store.commits).isEmpty();
  }

  @Test
  void a_failed_block_releases_its_locks() {
    assertThatThrownBy(() ->
            transact(tx -> {
              tx.in("a").getForUpdate("k");
              throw new IllegalArgumentException("wrong");
            }))
        .hasMessage("wrong");
    assertThat(store.released).extracting(TransactionRank::getNumber).containsExactly(99L);
  }

  @Test
  void a_repeated_run_first_locks_the_keys_that_the_last_one_has_written() {
    var runs = new ArrayList<Integer>();
    transact(tx -> {
      runs.add(store.locks.size());
      var value = tx.in("a").get("k").orElse("none");
      if (runs.size() == 1) {
        store.put("a", "k", "2");
      }
      tx.in("a").put("k", value + "!");
      tx.in("b").put("copy", value);
      return null;
    });
    assertThat(runs).containsExactly(0, 1);
    var lock = store.locks.get(0);
    assertThat(lock.getRangesList()).containsExactlyInAnyOrder(key("a", "k"), key("b", "copy"));
    assertThat(lock.getRank().getNumber()).isEqualTo(1);
    assertThat(store.get("b", "copy")).isEqualTo("2");
  }

  /// Adds 1 to two counters. Another client changes the first one during the run `disturbed`.
  private void count(StoreTransactions transactions, int disturbed) {
    var runs = new ArrayList<Integer>();
    var _ =
        transactions.run(
            store,
            TransactionPriority.NORMAL,
            tx -> {
              runs.add(1);
              int a = Integer.parseInt(tx.in("a").get("hot").orElse("0"));
              int b = Integer.parseInt(tx.in("b").get("hot").orElse("0"));
              if (runs.size() == disturbed) {
                store.put("a", "hot", Integer.toString(a + 10));
              }
              tx.in("a").put("hot", Integer.toString(a + 1));
              tx.in("b").put("hot", Integer.toString(b + 1));
              return 0;
            });
  }

  @Test
  void a_repeated_run_reads_its_keys_in_the_request_for_locks() {
    count(MemoryStore.newClient(), 1);
    assertThat(store.reads).hasSize(2);
    assertThat(store.locks).hasSize(1);
    assertThat(store.get("a", "hot") + " " + store.get("b", "hot")).isEqualTo("11 1");
  }

  @Test
  void after_a_conflict_later_transactions_lock_and_read_the_same_keys_in_one_request() {
    var transactions = MemoryStore.newClient();
    count(transactions, 1);
    int reads = store.reads.size();
    count(transactions, 0);
    count(transactions, 0);
    assertThat(store.reads).hasSize(reads);
    assertThat(store.locks).hasSize(3);
    assertThat(store.locks.getLast().getRangesList())
        .containsExactly(key("a", "hot"), key("b", "hot"));
    assertThat(store.get("a", "hot") + " " + store.get("b", "hot")).isEqualTo("13 3");
  }

  /// The lock and its read may be old by the time of the next read.
  @Test
  void keys_that_were_read_with_a_lock_are_true_at_one_point_with_later_reads() {
    var transactions = MemoryStore.newClient();
    count(transactions, 1);
    store.put("c", "k", "old");
    var seen = new ArrayList<String>();
    var _ =
        transactions.run(
            store,
            TransactionPriority.NORMAL,
            tx -> {
              var a = tx.in("a").get("hot").orElse("");
              if (seen.isEmpty()) {
                seen.add("first run");
                store.put("b", "hot", "new");
                store.put("c", "k", "new");
              }
              var c = tx.in("c").get("k").orElse("");
              seen.add(a + " " + tx.in("b").get("hot").orElse("") + " " + c);
              tx.in("a").put("hot", "0");
              return 0;
            });
    assertThat(seen).containsExactly("first run", "11 new new");
  }

  @Test
  void a_read_for_an_update_is_one_request() {
    store.put("a", "k", "1");
    String value = transact(tx -> tx.in("a").getForUpdate("k").orElse(""));
    assertThat(value).isEqualTo("1");
    assertThat(store.reads).isEmpty();
  }

  @Test
  void all_requests_have_the_priority() {
    var _ =
        MemoryStore.newClient()
            .run(
                store,
                TransactionPriority.LOW,
                tx -> {
                  tx.in("a").put("k", tx.in("a").getForUpdate("k").orElse("none"));
                  return 0;
                });
    assertThat(store.locks.get(0).getPriority()).isEqualTo(Priority.LOW);
    assertThat(store.commits.get(0).getPriority()).isEqualTo(Priority.LOW);
  }

  @Test
  void only_an_add_to_an_untouched_key_is_left_to_the_server() {
    store.put("a", "read", "1");
    store.put("a", "p/1", "1");

    var seen =
        transact(tx -> {
          tx.in("a").get("read");
          tx.in("a").scanPrefix("p/");
          tx.in("a").put("written", "1");
          for (var key :
              List.of(
                  "read", "p/1", "written", "twice", "twice", "got", "q/1", "replaced", "alone")) {
            tx.in("a").add(key, 2);
          }
          tx.in("a").put("replaced", "0");
          return tx.in("a").get("got").orElseThrow() + tx.in("a").scanPrefix("q/").size();
        });

    assertThat(seen).isEqualTo("21");
    assertThat(store.commits.getLast().getWritesList())
        .filteredOn(Write::hasAdd)
        .map(write -> write.getAdd().getKey().toStringUtf8())
        .containsExactly("alone", "twice");
    assertThat(List.of("read", "p/1", "written", "twice", "replaced", "alone"))
        .map(key -> store.get("a", key))
        .containsExactly("3", "3", "3", "4", "0", "2");
  }

  @Test
  void a_failed_add_ends_the_transaction_even_if_the_block_catches_it() {
    assertThatThrownBy(() ->
            transact(tx -> {
              tx.in("a").add("k", -1, 0, 9);
              assertThatThrownBy(() -> tx.in("a").delete("k"))
                  .isInstanceOf(AtomicAdds.Failure.class);
              return null;
            }))
        .hasMessageEndingWith("out of bounds: key k, delta -1, min 0, max 9. Nothing was written");
    assertThat(store.commits).isEmpty();
  }

  @Test
  void an_add_with_a_time_to_live_and_a_lease_ends_the_transaction() {
    var both = AddOptions.DEFAULT.withTimeToLive(Duration.ofSeconds(1)).withLease(7);
    assertThatThrownBy(() ->
            transact(tx -> {
              tx.put("other", "1");
              assertThatThrownBy(() -> tx.add("k", 1, both))
                  .isInstanceOf(IllegalArgumentException.class);
              return null;
            }))
        .hasMessage("an add has a time to live or a lease, but not both");
    assertThat(store.requests).isEmpty();
  }

  @Test
  void a_rerun_does_not_lock_the_key_of_an_unread_add() {
    transact(tx -> {
      tx.in("a").add("sum", 1);
      tx.in("a").put("k", tx.in("a").get("k").orElse("none"));
      if (store.commits.isEmpty()) {
        store.put("a", "k", "other");
      }
      return null;
    });

    assertThat(store.locks.get(0).getRangesList()).containsExactly(key("a", "k"));
    assertThat(store.get("a", "sum")).isEqualTo("1");
  }

  @Test
  void only_a_commit_with_locks_is_pinned_to_the_member_in_its_rank() {
    count(MemoryStore.newClient(), 1);

    assertThat(store.commits).hasSize(2);
    assertThat(store.unpinnedCommits).containsExactly(store.commits.getFirst());
  }

  /// Runs a transaction that reads the hot key, and fails if it starts to wait.
  private void readWithoutWaiting(
      StoreTransactions transactions, TransactionPriority priority, boolean locksFirst) {
    Thread.currentThread().interrupt();
    try {
      var _ =
          transactions.run(
              store,
              priority,
              tx -> {
                if (locksFirst) {
                  tx.in("a").getForUpdate("cold");
                }
                return tx.in("a").get("hot");
              });
    } finally {
      var _ = Thread.interrupted();
    }
  }

  @Test
  void a_high_priority_and_a_holder_of_locks_never_wait_for_a_turn() {
    var transactions = MemoryStore.newClient();
    count(transactions, 1);

    var _ =
        transactions.run(
            store,
            TransactionPriority.NORMAL,
            holder -> {
              var value = holder.in("a").get("hot");
              readWithoutWaiting(transactions, TransactionPriority.HIGH, false);
              readWithoutWaiting(transactions, TransactionPriority.NORMAL, true);
              return value;
            });
  }

  @Test
  void a_failed_block_releases_its_turn() {
    var transactions = MemoryStore.newClient();
    count(transactions, 1);

    assertThatThrownBy(() ->
            transactions.run(
                store,
                TransactionPriority.NORMAL,
                tx -> {
                  tx.in("a").put("hot", tx.in("a").get("hot").orElseThrow());
                  throw new IllegalArgumentException("no");
                }))
        .hasMessage("no");
    readWithoutWaiting(transactions, TransactionPriority.NORMAL, false);
  }

  @Test
  void missing_keys_of_two_shards_are_checked_by_a_commit() {
    var keyspace = MemoryStore.SHARDED;
    transact(tx -> tx.in(keyspace).get("a1").isEmpty() && tx.in(keyspace).get("a2").isEmpty());
    assertThat(store.commits).isEmpty();
    transact(tx -> tx.in(keyspace).get("a1").isEmpty() && tx.in(keyspace).get("b1").isEmpty());
    assertThat(store.commits).hasSize(1);
  }

  @Test
  void the_commit_checks_pairs_that_were_read_before_the_run_spanned_shards() {
    store.put("", "present", "1");
    var _ =
        store.transact(tx -> {
          tx.fetch("present", "missing");
          tx.in("b").put("k", "1");
          return 0;
        });
    assertThat(store.reads).isEmpty();
    assertThat(store.commits.get(0).getValidateList())
        .extracting(read -> read.getRevision() + "/" + read.getCount())
        .containsExactly("0/0", "2/1");
  }

  @Test
  void a_rerun_of_scans_continues_without_locks_but_not_after_another_failure() {
    var runs = new AtomicInteger();
    Function<Transaction, Integer> scans =
        tx -> {
          tx.in("a").scanPrefix("k");
          if (runs.incrementAndGet() == 1) {
            store.put("a", "k", "changed");
          }
          return tx.in("b").scanPrefix("k").size();
        };
    store.lockedReadFailure = new UnsupportedOperationException();
    assertThat(transact(scans)).isZero();
    assertThat(runs).hasValue(2);

    runs.set(0);
    store.lockedReadFailure = new CancellationException();
    assertThatThrownBy(() -> transact(scans)).isInstanceOf(CancellationException.class);
  }

  @Test
  void a_scan_returns_at_most_10_000_keys() {
    IntStream.range(0, 10_000).forEach(i -> store.put("a", "k" + i, ""));
    int found = transact(tx -> tx.in("a").scanPrefix("k").size());
    assertThat(found).isEqualTo(10_000);
    store.put("a", "k", "");
    assertThatThrownBy(() -> transact(tx -> tx.in("a").scanPrefix("k")))
        .hasMessageContaining("scan smaller ranges");
  }
}
