package io.concordkv.edge.store;

import io.concordkv.proto.v1.Priority;
import io.concordkv.proto.v1.TransactionRank;

/// Converts the ranks of transactions between messages and records.
final class RankMessages {
  private RankMessages() {}

  static io.concordkv.txn.Priority priority(Priority message) {
    return switch (message) {
      case LOW -> io.concordkv.txn.Priority.LOW;
      case HIGH -> io.concordkv.txn.Priority.HIGH;
      case NORMAL, UNRECOGNIZED -> io.concordkv.txn.Priority.NORMAL;
    };
  }

  static io.concordkv.txn.TransactionRank rank(TransactionRank message) {
    return new io.concordkv.txn.TransactionRank(
        priority(message.getPriority()),
        message.getStartMillis(),
        message.getNode(),
        message.getNumber());
  }

  static TransactionRank message(io.concordkv.txn.TransactionRank rank) {
    var priority =
        switch (rank.priority()) {
          case LOW -> Priority.LOW;
          case NORMAL -> Priority.NORMAL;
          // Clients cannot ask for the class of the cluster.
          case HIGH, SYSTEM -> Priority.HIGH;
        };
    return TransactionRank.newBuilder()
        .setPriority(priority)
        .setStartMillis(rank.startMillis())
        .setNode(rank.node())
        .setNumber(rank.number())
        .build();
  }
}
