package io.concordkv.bench;

import io.concordkv.client.transaction.Transaction;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/// The blocks of transactions on accounts. A missing account has the balance 0.
final class BankCalls {
  static final int ACCOUNTS = 100_000;

  private BankCalls() {}

  static String account() {
    return "account-" + ThreadLocalRandom.current().nextInt(ACCOUNTS);
  }

  /// Reads and writes both keys.
  static Function<Transaction, Long> transfer(String from, String to) {
    return tx -> change(tx, from, -1) + change(tx, to, 1);
  }

  static Function<Transaction, Long> transferByAdds(String from, String to) {
    return tx -> {
      tx.add(from, -1);
      tx.add(to, 1);
      return 0L;
    };
  }

  /// Reads and writes one key.
  static long change(Transaction tx, String key, long delta) {
    long sum = Long.parseLong(tx.get(key).orElse("0")) + delta;
    tx.put(key, Long.toString(sum));
    return sum;
  }
}
