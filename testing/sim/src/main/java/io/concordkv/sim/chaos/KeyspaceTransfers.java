package io.concordkv.sim.chaos;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.ReadRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Transfers of money between accounts in several keyspaces. Every view of all accounts must have
/// the same sum. Each transfer leaves a receipt beside both accounts if it is committed, and
/// otherwise none. Half of the accounts are in a sharded keyspace.
final class KeyspaceTransfers {
  private static final List<String> PLAIN = List.of("bank-a", "bank-b", "bank-c", "bank-d");
  private static final String SHARDED = "bank-sharded";
  private static final int SHARDS = 6;

  static final List<String> KEYSPACES = Stream.concat(PLAIN.stream(), Stream.of(SHARDED)).toList();

  private static final int ACCOUNTS = 16;
  private static final long EACH = 100;
  private static final String RECEIPT = "receipt/";
  private static final int PAGE = 5000;

  private final ConcurrentLinkedQueue<String> wrong = new ConcurrentLinkedQueue<>();
  private final Set<String> committed = ConcurrentHashMap.newKeySet();

  /// The reasons of transfers that were not executed.
  private final Map<String, String> refused = new ConcurrentHashMap<>();

  private final AtomicInteger views = new AtomicInteger();

  /// The transient keyspace of the transfers that had one.
  private final Map<String, String> transients = new ConcurrentHashMap<>();

  /// The transient keyspaces that were dropped by force.
  private final Set<String> forced = ConcurrentHashMap.newKeySet();

  private volatile String transientKeyspace = "";

  /// Lets later transfers also write to a keyspace that will be dropped. An empty name ends that.
  void involve(String keyspace) {
    transientKeyspace = keyspace;
  }

  /// The number of committed transfers that wrote to the transient keyspace.
  long involving(String keyspace) {
    return committed.stream().filter(id -> keyspace.equals(transients.get(id))).count();
  }

  /// Accepts that committed transfers with this keyspace are undone, but only completely.
  void mayUndo(String keyspace) {
    forced.add(keyspace);
  }

  /// Creates the keyspaces and the accounts.
  void open(ConcordClient client) {
    var settings = KeyspaceSettings.newBuilder().setReplicas(3).setTransactions(true).build();
    PLAIN.forEach(name -> client.keyspaces().create(name, settings));
    var _ =
        client
            .keyspaces()
            .createSharded(SHARDED, settings, SHARDS, Partitioning.getDefaultInstance());
    client.transact(tx -> {
      for (int i = 0; i < ACCOUNTS; i++) {
        put(tx, i, EACH);
      }
      return 0;
    });
  }

  private static String keyspace(int account) {
    int place = account % (2 * PLAIN.size());
    return place < PLAIN.size() ? PLAIN.get(place) : SHARDED;
  }

  private static long get(Transaction tx, int account) {
    return Long.parseLong(tx.in(keyspace(account)).get("account/" + account).orElse("0"));
  }

  private static void put(Transaction tx, int account, long balance) {
    tx.in(keyspace(account)).put("account/" + account, Long.toString(balance));
  }

  /// Reads all accounts, or makes one transfer.
  ///
  /// @param id identifies the transfer
  void act(ConcordClient client, SplittableRandom chance, String id) {
    if (chance.nextInt(5) == 0) {
      view(client);
      return;
    }
    int giver = chance.nextInt(ACCOUNTS);
    int taker = (giver + 1 + chance.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
    var more = transientKeyspace;
    if (!more.isEmpty()) {
      transients.put(id, more);
    }
    try {
      client.transact(tx -> {
        if (!more.isEmpty()) {
          tx.in(more).put(RECEIPT + id, "");
        }
        return transfer(tx, giver, taker, chance.nextInt(50), id);
      });
      committed.add(id);
    } catch (ClientException.OutcomeUnknown unknown) {
      if (more.isEmpty()) {
        wrong.add("the outcome of " + id + " stayed unknown: " + unknown.getMessage());
      }
    } catch (ClientException failure) {
      refused.put(id, String.valueOf(failure.getMessage()));
    }
  }

  private static int transfer(Transaction tx, int giver, int taker, int most, String id) {
    long has = get(tx, giver);
    long amount = Math.min(has, most);
    long had = get(tx, taker);
    put(tx, giver, has - amount);
    put(tx, taker, had + amount);
    tx.in(keyspace(giver)).put(RECEIPT + id + "/gave", "");
    tx.in(keyspace(taker)).put(RECEIPT + id + "/took", "");
    return 0;
  }

  private void view(ConcordClient client) {
    try {
      var balances = client.transact(KeyspaceTransfers::balances);
      long sum = balances.values().stream().mapToLong(Long::longValue).sum();
      views.incrementAndGet();
      if (sum != ACCOUNTS * EACH) {
        wrong.add("the accounts have " + sum + " in all: " + balances);
      }
    } catch (ClientException failure) {
      // Too many conflicts, or no quorum: the next view may succeed.
    }
  }

  private static Map<Integer, Long> balances(Transaction tx) {
    var keys =
        IntStream.range(0, ACCOUNTS)
            .boxed()
            .collect(
                Collectors.groupingBy(
                    KeyspaceTransfers::keyspace,
                    Collectors.mapping(
                        account -> ByteString.copyFromUtf8("account/" + account),
                        Collectors.toList())));
    keys.forEach((keyspace, some) -> tx.in(keyspace).fetch(some));
    var balances = new HashMap<Integer, Long>();
    for (int i = 0; i < ACCOUNTS; i++) {
      balances.put(i, get(tx, i));
    }
    return balances;
  }

  int transfers() {
    return committed.size();
  }

  /// The reasons of transfers that were not executed, with their number.
  SortedMap<String, Integer> refused() {
    var reasons = new TreeMap<String, Integer>();
    refused.values().forEach(reason -> reasons.merge(reason, 1, Integer::sum));
    return reasons;
  }

  int views() {
    return views.get();
  }

  /// Compares the receipts with the outcomes that clients got. Call it when all clients have ended.
  void check(ConcordClient client) {
    int before = views.get();
    RealCluster.eventually(
        "a view of all accounts",
        () -> {
          view(client);
          return views.get() > before;
        });
    var receipts = new HashMap<String, Integer>();
    KEYSPACES.forEach(keyspace -> count(client, keyspace, receipts));
    receipts.forEach((id, count) -> {
      if (count != 2) {
        wrong.add(id + " left " + count + " of 2 receipts");
      }
    });
    for (var id : committed) {
      if (!receipts.containsKey(id) && !forced.contains(transients.getOrDefault(id, ""))) {
        wrong.add(id + " was reported as committed and left no receipt");
      }
    }
    for (var id : refused.keySet()) {
      if (receipts.containsKey(id)) {
        wrong.add(id + " was reported as not executed and left a receipt");
      }
    }
    ChaosFailure.unless(wrong.isEmpty(), "transfers between keyspaces are wrong", wrong);
  }

  private static void count(ConcordClient client, String keyspace, Map<String, Integer> receipts) {
    var from = ByteString.copyFromUtf8(RECEIPT);
    while (true) {
      var range =
          KeyRange.newBuilder()
              .setKeyspace(keyspace)
              .setKey(from)
              .setRangeEnd(PrefixRange.of(RECEIPT).end());
      var page =
          client
              .internal()
              .store()
              .read(ReadRequest.newBuilder().addRanges(range).setLimit(PAGE).build())
              .getResults(0);
      for (var pair : page.getPairsList()) {
        var key = pair.getKey().toStringUtf8();
        receipts.merge(key.substring(RECEIPT.length(), key.lastIndexOf('/')), 1, Integer::sum);
        from = pair.getKey().concat(ByteString.copyFrom(new byte[1]));
      }
      if (page.getPairsCount() < PAGE) {
        return;
      }
    }
  }
}
