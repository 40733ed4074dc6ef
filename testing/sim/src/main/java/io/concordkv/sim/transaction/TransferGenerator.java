package io.concordkv.sim.transaction;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// Draws transfers between accounts. Each shard has accounts with the same names.
public final class TransferGenerator {
  /// The names of the accounts begin with this.
  static final String ACCOUNT = "account";

  private static final int ACCOUNTS = 3;
  private static final int MAX_AMOUNT = 100;

  private final SplittableRandom chance;

  public TransferGenerator(SplittableRandom chance) {
    this.chance = chance;
  }

  /// The change of each account in a transfer. The sum is 0. Most transfers are between two shards,
  /// some within one, and some between many.
  public SortedMap<ShardKey, Long> transfer(List<Long> shards) {
    var parts = shards(shards);
    var changes = new TreeMap<ShardKey, Long>();
    long sum = 0;
    for (long shard : parts) {
      long amount = 1L + chance.nextInt(MAX_AMOUNT);
      changes.put(account(shard), amount);
      sum += amount;
    }
    if (changes.size() == 1) {
      var only = changes.firstKey();
      changes.put(new ShardKey(only.shard(), other(only.key())), -sum);
    } else {
      changes.merge(changes.lastKey(), -sum, Long::sum);
    }
    return changes;
  }

  /// The accounts of a read of several shards.
  public List<ShardKey> read(List<Long> shards) {
    return shards(shards).stream().map(this::account).sorted().toList();
  }

  /// All accounts of a shard.
  static List<ShardKey> accounts(long shard) {
    return IntStream.range(0, ACCOUNTS)
        .mapToObj(number -> new ShardKey(shard, ACCOUNT + number))
        .toList();
  }

  private List<Long> shards(List<Long> all) {
    var shards = new ArrayList<>(all);
    int kind = chance.nextInt(10);
    int count = kind == 0 ? 1 : kind < 8 ? 2 : 2 + chance.nextInt(Math.max(1, all.size()));
    while (shards.size() > Math.min(count, all.size())) {
      shards.remove(chance.nextInt(shards.size()));
    }
    Collections.sort(shards);
    return shards;
  }

  private ShardKey account(long shard) {
    return new ShardKey(shard, ACCOUNT + chance.nextInt(ACCOUNTS));
  }

  private static String other(String account) {
    int number = Integer.parseInt(account.substring(ACCOUNT.length()));
    return ACCOUNT + (number + 1) % ACCOUNTS;
  }
}
