package io.concordkv.mvcc;

import io.concordkv.base.Check;

/// @param keyspace part of every key in the engine
/// @param shard part of every history key
/// @param purgeBatch the number of revisions that one purge step visits
/// @param recentPairs the capacity of the cache of recently written or read pairs: a power of two,
///   at least 4
/// @param maxAnswerBytes limit of a response in memory; larger reads are refused
/// @param pageKeys the maximum number of keys in a page of the live index, and of pages in a
///   branch: 4 to 1024
/// @param copiedKeys a range with at most this many keys copies its index entries; a longer one
///   freezes the index, and later writes copy the pages that they change
/// @param historyBytes limit of the keys and values in one step that reads the history for watches;
///   the revision that reaches it is the last one
/// @param longDeletion a deletion of at least this many keys computes its rows and events when they
///   are read, so that it delays no other request
public record MvccOptions(
    int keyspace,
    long shard,
    int purgeBatch,
    int recentPairs,
    long maxAnswerBytes,
    int pageKeys,
    int copiedKeys,
    long historyBytes,
    int longDeletion) {
  /// The limit of a gRPC message with Protocol Buffers, minus room for its other fields.
  public static final long MAX_ANSWER_BYTES = Integer.MAX_VALUE - (64 << 20);

  private static final int MIN_PAGE_KEYS = 4;
  private static final int MAX_PAGE_KEYS = 1024;
  private static final int PAGE_KEYS = 64;
  private static final int COPIED_KEYS = 256;
  private static final long HISTORY_BYTES = 4 << 20;

  /// The single rows of fewer keys take less than 15 ms.
  private static final int LONG_DELETION = 5000;

  public static final MvccOptions DEFAULT =
      new MvccOptions(
          1,
          1,
          1000,
          1 << 16,
          MAX_ANSWER_BYTES,
          PAGE_KEYS,
          COPIED_KEYS,
          HISTORY_BYTES,
          LONG_DELETION);

  public MvccOptions {
    Check.that(pageKeys >= MIN_PAGE_KEYS && pageKeys <= MAX_PAGE_KEYS, "a page has 4 to 1024 keys");
    Check.that(
        copiedKeys >= 0 && historyBytes > 0 && longDeletion > 0,
        "copiedKeys is not negative; historyBytes and longDeletion are positive");
  }

  /// The memory limit for the response to a change: that of a read.
  public long maxChangeAnswerBytes() {
    return maxAnswerBytes;
  }

  public MvccOptions withMaxAnswerBytes(long bytes) {
    return with(
        recentPairs,
        Math.min(bytes, MAX_ANSWER_BYTES),
        pageKeys,
        copiedKeys,
        historyBytes,
        longDeletion);
  }

  public MvccOptions withPurgeBatch(int revisions) {
    return new MvccOptions(
        keyspace,
        shard,
        revisions,
        recentPairs,
        maxAnswerBytes,
        pageKeys,
        copiedKeys,
        historyBytes,
        longDeletion);
  }

  public MvccOptions withRecentPairs(int pairs) {
    return with(pairs, maxAnswerBytes, pageKeys, copiedKeys, historyBytes, longDeletion);
  }

  /// Returns these options with other sizes of pages and steps.
  public MvccOptions withSizes(int pageKeys, int copiedKeys, long historyBytes) {
    return with(recentPairs, maxAnswerBytes, pageKeys, copiedKeys, historyBytes, longDeletion);
  }

  public MvccOptions withLongDeletion(int keys) {
    return with(recentPairs, maxAnswerBytes, pageKeys, copiedKeys, historyBytes, keys);
  }

  private MvccOptions with(
      int recentPairs,
      long maxAnswerBytes,
      int pageKeys,
      int copiedKeys,
      long historyBytes,
      int longDeletion) {
    return new MvccOptions(
        keyspace,
        shard,
        purgeBatch,
        recentPairs,
        maxAnswerBytes,
        pageKeys,
        copiedKeys,
        historyBytes,
        longDeletion);
  }
}
