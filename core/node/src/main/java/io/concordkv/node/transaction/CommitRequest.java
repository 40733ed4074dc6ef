package io.concordkv.node.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.CommitKey;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.txn.CommitAttempt;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionRank;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A commit over one or more keyspaces.
///
/// @param parts at most one for each keyspace, in any order
/// @param priority the class of a transaction without a rank
/// @param rank the rank from the outcome of an earlier commit of the same transaction, or null for
///   a new transaction
/// @param idempotencyKey 16 random bytes, or an encoded [CommitKey]. Requests with the same key are
///   one commit
/// @param resent whether an earlier request with this key got no response
/// @param timeoutMillis the time in which the caller needs the response
/// @param ageMillis the time since the first request with this key
public record CommitRequest(
    List<Part> parts,
    Priority priority,
    @Nullable TransactionRank rank,
    Bytes idempotencyKey,
    boolean resent,
    long timeoutMillis,
    long ageMillis) {
  public static final int KEY_BYTES = 16;

  /// The conditions and writes in one keyspace.
  ///
  /// @param keyspace the id of the keyspace in the shard map
  /// @param user the user whose permissions count in this keyspace
  /// @param reads earlier reads whose data must be unchanged
  /// @param compares more conditions
  /// @param writes puts and deletions; all get the same revision
  public record Part(
      int keyspace,
      Principal user,
      List<ReadVersion> reads,
      List<Compare> compares,
      List<Operation> writes) {
    public Part {
      reads = List.copyOf(reads);
      compares = List.copyOf(compares);
      writes = List.copyOf(writes);
      for (var write : writes) {
        Check.that(
            write instanceof Operation.Put || write instanceof Operation.DeleteRange,
            "a commit has only puts and deletions");
      }
    }
  }

  public CommitRequest {
    parts = List.copyOf(parts);
    Check.that(
        !parts.isEmpty()
            && parts.stream().mapToInt(Part::keyspace).distinct().count() == parts.size(),
        "a commit has one part for each keyspace");
    Check.that(CommitKey.isKey(idempotencyKey), "an idempotency key has 16 random bytes");
  }

  /// A first request, or a resent one of an unknown age.
  public static CommitRequest withoutAge(
      List<Part> parts,
      Priority priority,
      @Nullable TransactionRank rank,
      Bytes idempotencyKey,
      boolean resent,
      long timeoutMillis) {
    return new CommitRequest(
        parts,
        priority,
        rank,
        idempotencyKey,
        resent,
        timeoutMillis,
        resent ? CommitAttempt.UNKNOWN_AGE_MILLIS : 0);
  }

  /// The same request with another time limit.
  public CommitRequest within(long timeoutMillis) {
    return new CommitRequest(
        parts, priority, rank, idempotencyKey, resent, timeoutMillis, ageMillis);
  }

  /// A further attempt with the same idempotency key, `elapsedMillis` after this request.
  CommitRequest later(List<Part> parts, @Nullable TransactionRank rank, long elapsedMillis) {
    return new CommitRequest(
        parts,
        priority,
        rank,
        idempotencyKey,
        resent,
        Math.max(0, timeoutMillis - elapsedMillis),
        ageMillis + elapsedMillis);
  }

  /// Returns the add whose bounds have failed this commit; null for any other outcome.
  public @Nullable Addition outOfBounds(CommitOutcome outcome) {
    if (outcome instanceof CommitOutcome.Failed failed) {
      for (var part : parts) {
        int place = failed.condition() - part.reads.size();
        if (part.keyspace == failed.keyspace() && place >= 0 && place < part.compares.size()) {
          return Addition.of(part.compares.get(place));
        }
      }
    }
    return null;
  }

  /// The chosen key of this commit, or null if it has none.
  CommitKey.@Nullable Claim claim() {
    return CommitKey.of(idempotencyKey).claim();
  }

  /// The newest feature that this commit needs.
  ClusterFeature feature() {
    var feature =
        CommitKey.isExtended(idempotencyKey) ? ClusterFeature.KEYED_WRITES : ClusterFeature.BASE;
    feature = CommitKey.hasResult(idempotencyKey) ? ClusterFeature.RESULT_ARCHIVE : feature;
    for (var part : parts) {
      if (Addition.isAmong(part.compares)) {
        boolean expires = Addition.hasExpiry(part.compares, part.writes);
        feature = feature.max(expires ? ClusterFeature.EXPIRING_ADDS : ClusterFeature.ADDS);
      }
    }
    return feature;
  }

  /// Whether it is one add and nothing else, which needs no keyspace with transactions.
  boolean isSingleAdd() {
    var part = parts.getFirst();
    return parts.size() == 1
        && part.reads.isEmpty()
        && Addition.isAlone(part.compares, part.writes);
  }

  /// The same commit after a request without a response.
  public CommitRequest sentAgain() {
    return CommitRequest.withoutAge(parts, priority, rank, idempotencyKey, true, timeoutMillis);
  }
}
