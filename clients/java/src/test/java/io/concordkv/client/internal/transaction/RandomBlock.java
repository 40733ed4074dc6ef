package io.concordkv.client.internal.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.proto.etcdserverpb.Compare;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/// A seeded block of a transaction, with the writes of another client between its steps. It runs in
/// a transaction, or on a plain map.
final class RandomBlock {
  /// The key of a lock. Only the other client changes it, by a deletion.
  static final String LOCK = "a-lock";

  private static final List<String> KEYSPACES = List.of("", "other");
  private static final List<String> KEYS = List.of("a1", "a2", "a3", "b1", "b2", "c1");
  private static final int MAX_SUM = 6;

  private enum Verb {
    GET,
    FETCH,
    LOCK,
    SCAN,
    PUT,
    DELETE,
    ADD,
    GUARD,
    FETCH_PREFIXES
  }

  /// @param key a prefix for a scan
  private record Step(Verb verb, String keyspace, String key, int number) {}

  /// All contents of the store since the start of the block, by `keyspace/key`.
  final List<SortedMap<String, String>> contents = new ArrayList<>();

  private final MemoryStore store;
  private final Random random;
  private final List<Step> steps = new ArrayList<>();
  private final Compare guard;
  private final int keyspaces;
  private final int keys;
  private int disturbances;

  RandomBlock(MemoryStore store, long seed) {
    this.store = store;
    random = new Random(seed * 0x9E3779B97F4A7C15L);
    keyspaces = random.nextInt(3) == 0 ? 2 : 1;
    keys = random.nextBoolean() ? 3 : KEYS.size();
    disturbances = random.nextInt(4);
    store.put("", LOCK, "held");
    guard =
        Compare.newBuilder()
            .setKey(ByteString.copyFromUtf8(LOCK))
            .setTarget(Compare.CompareTarget.CREATE)
            .setCreateRevision(store.pair("", LOCK).getCreateRevision())
            .build();
    for (int i = 0; i < 4; i++) {
      store.put(keyspace(), key(), Integer.toString(random.nextInt(MAX_SUM)));
    }
    contents.add(content());
    for (int left = 1 + random.nextInt(7); left > 0; left--) {
      var verb = Verb.values()["000001233444566666778".charAt(random.nextInt(21)) - '0'];
      boolean prefix = verb == Verb.SCAN || verb == Verb.FETCH_PREFIXES;
      var key = prefix ? key().substring(0, random.nextInt(4) == 0 ? 0 : 1) : key();
      steps.add(new Step(verb, keyspace(), key, random.nextInt(5) - 2));
    }
  }

  private String keyspace() {
    return KEYSPACES.get(random.nextInt(keyspaces));
  }

  private String key() {
    return KEYS.get(random.nextInt(keys));
  }

  /// The current content of the store.
  SortedMap<String, String> content() {
    var content = new TreeMap<String, String>();
    for (var keyspace : KEYSPACES) {
      Stream.concat(KEYS.stream(), Stream.of(LOCK))
          .filter(key -> store.pair(keyspace, key).getModRevision() > 0)
          .forEach(key -> content.put(keyspace + "/" + key, store.get(keyspace, key)));
    }
    return content;
  }

  private List<Object> run(Function<Step, Object> execution) {
    var seen = new ArrayList<Object>();
    for (var step : steps) {
      seen.add(execution.apply(step));
      if (disturbances > 0 && random.nextInt(3) == 0) {
        disturbances--;
        disturb();
      }
    }
    return seen;
  }

  private void disturb() {
    for (int left = 1 + random.nextInt(2); left > 0; left--) {
      switch (random.nextInt(12)) {
        case 0 -> store.delete("", LOCK);
        case 1, 2 -> store.delete(keyspace(), key());
        default -> store.put(keyspace(), key(), Integer.toString(random.nextInt(MAX_SUM)));
      }
    }
    contents.add(content());
  }

  /// Returns the result of each step.
  List<Object> run(Transaction transaction) {
    return run((Step step) -> {
      var tx = transaction.in(step.keyspace);
      switch (step.verb) {
        case GET -> {
          return tx.get(step.key);
        }
        case LOCK -> {
          return tx.getForUpdate(step.key);
        }
        case SCAN -> {
          return tx.scanTexts(step.key);
        }
        case FETCH -> {
          return tx.getTexts(List.of(step.key, "a1")).values().stream().toList();
        }
        case PUT -> tx.put(step.key, Integer.toString(step.number + 2));
        case DELETE -> tx.delete(step.key);
        case ADD -> tx.add(step.key, step.number, 0, MAX_SUM);
        case FETCH_PREFIXES -> tx.fetchPrefixes(step.key, "a");
        case GUARD -> transaction.guard(() -> guard);
      }
      return "";
    });
  }

  private static List<String> fetched(Step step, Function<String, Optional<String>> get) {
    return Stream.of(step.key, "a1").distinct().map(get).flatMap(Optional::stream).toList();
  }

  /// The model: runs the block alone on `content`, and changes it. Empty: an add or a guard fails.
  Optional<List<Object>> runAlone(Map<String, String> content) {
    var seen = new ArrayList<Object>();
    for (var step : steps) {
      var name = step.keyspace + "/" + step.key;
      Object result = "";
      switch (step.verb) {
        case GET, LOCK -> result = Optional.ofNullable(content.get(name));
        case SCAN -> {
          var texts = new TreeMap<String, String>();
          content.forEach((each, value) -> {
            if (each.startsWith(name)) {
              texts.put(each.substring(each.indexOf('/') + 1), value);
            }
          });
          result = texts;
        }
        case FETCH ->
            result =
                fetched(step, key -> Optional.ofNullable(content.get(step.keyspace + "/" + key)));
        case PUT -> content.put(name, Integer.toString(step.number + 2));
        case DELETE -> content.remove(name);
        case FETCH_PREFIXES -> {}
        case ADD -> {
          int sum = Integer.parseInt(content.getOrDefault(name, "0")) + step.number;
          if (sum < 0 || sum > MAX_SUM) {
            return Optional.empty();
          }
          content.put(name, Integer.toString(sum));
        }
        case GUARD -> {
          if (!content.containsKey("/" + LOCK)) {
            return Optional.empty();
          }
        }
      }
      seen.add(result);
    }
    return Optional.of(seen);
  }

  boolean writes() {
    return steps.stream()
        .anyMatch(step -> List.of(Verb.PUT, Verb.DELETE, Verb.ADD).contains(step.verb));
  }

  @Override
  public String toString() {
    return steps.stream()
        .map(step -> step.verb + " " + step.keyspace + "/" + step.key + " " + step.number)
        .toList()
        .toString();
  }
}
