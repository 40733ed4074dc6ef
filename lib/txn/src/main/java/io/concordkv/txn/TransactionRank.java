package io.concordkv.txn;

import java.util.Comparator;

/// The place of a transaction in the queues for locks: the higher class comes first, then the older
/// transaction. A transaction keeps its rank in all its attempts. The rank decides about waiting,
/// and never whether a commit is correct.
///
/// @param startMillis when the first attempt began, by the clock of its gateway
/// @param node the gateway
/// @param number distinguishes transactions of one gateway
public record TransactionRank(Priority priority, long startMillis, long node, long number)
    implements Comparable<TransactionRank> {
  private static final Comparator<TransactionRank> ORDER =
      Comparator.comparing(TransactionRank::priority, Comparator.reverseOrder())
          .thenComparingLong(TransactionRank::startMillis)
          .thenComparing(TransactionRank::node, Long::compareUnsigned)
          .thenComparing(TransactionRank::number, Long::compareUnsigned);

  /// A short name for messages to people. It is probably unique among open transactions.
  public String name() {
    return "%04x-%08x".formatted(node & 0xffff, number & 0xffff_ffffL);
  }

  /// Whether this transaction may go first.
  public boolean precedes(TransactionRank other) {
    return compareTo(other) < 0;
  }

  @Override
  public int compareTo(TransactionRank other) {
    return ORDER.compare(this, other);
  }
}
