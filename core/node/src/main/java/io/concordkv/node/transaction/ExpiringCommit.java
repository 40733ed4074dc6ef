package io.concordkv.node.transaction;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// A commit with adds that give the keys they create a TTL. This class is internal.
///
/// Each such key needs a lease, but most adds find their key. So leases are granted on demand:
///
/// 1. The commit is sent. An add that has no lease yet requires its key to exist.
/// 2. After `KEY_NOT_FOUND`, the keys of these adds are read. Each missing one gets a lease, which
///    applies only if the add still creates the key. The commit continues with step 1.
///
/// So no key is created without its lease, whatever the reads return. A false condition or the
/// error of an add revokes the leases; any other unused one expires. All attempts have one
/// idempotency key, so at most one takes effect. A shard stores the failure of a resent commit,
/// which therefore starts with step 2.
///
/// The steps run one after the other, on any thread.
public final class ExpiringCommit {
  /// The execution of step 2 from which all adds get a lease, because their keys come and go.
  static final int MAX_READS = 3;

  private final Transactions transactions;
  private final Host host;
  private final CommitRequest request;
  private final Map<AddedKey, Long> ttlSeconds;
  private final Reply<CommitOutcome> reply;
  private final long startNanos;
  private final SequencedMap<AddedKey, GrantedLease> leases = new LinkedHashMap<>();

  /// The number of reads of the counters so far; at most [#MAX_READS].
  private int reads;

  /// Whether the commit has been sent, so that it may have taken effect.
  private boolean sent;

  /// The services of the node that has received the commit.
  public interface Host extends CheckedCommit.Host {
    /// Tells `found` whether a key exists; false if it cannot be read.
    void exists(AddedKey key, Consumer<Boolean> found);

    /// Grants a lease for a key, and calls either `granted` or `failed`.
    void grant(
        AddedKey key, long ttlSeconds, LongConsumer granted, Consumer<ConcordException> failed);

    /// Revokes an unused lease, and calls `ended` after a failure, too.
    void revoke(AddedKey key, long lease, Runnable ended);
  }

  /// @param keyspace the id of the keyspace
  public record AddedKey(int keyspace, Bytes key) {}

  /// @param askedMillis the age of this commit at the request for the lease
  private record GrantedLease(long id, long ttlSeconds, long askedMillis) {}

  /// @param ttlSeconds the adds with a TTL, in a fixed order; none: an ordinary [CheckedCommit]
  /// @param reply gets the result as from [Transactions#commit]
  public ExpiringCommit(
      Transactions transactions,
      Host host,
      CommitRequest request,
      Map<AddedKey, Long> ttlSeconds,
      Reply<CommitOutcome> reply) {
    this.transactions = transactions;
    this.host = host;
    this.request = request;
    this.ttlSeconds = ttlSeconds;
    this.reply = reply;
    startNanos = host.nanos();
  }

  public void start() {
    if (ttlSeconds.isEmpty()) {
      new CheckedCommit(transactions, host, request, reply).start();
    } else if (request.resent()) {
      grantMissing();
    } else {
      commit();
    }
  }

  private void commit() {
    sent = true;
    var parts = request.parts().stream().map(this::withLeases).toList();
    var attempt = request.later(parts, request.rank(), elapsedMillis());
    new CheckedCommit(
            transactions, host, attempt, new RequestStep<>(reply, this::ended, this::refused))
        .start();
  }

  private CommitRequest.Part withLeases(CommitRequest.Part part) {
    var writes = part.writes().stream().map(write -> withLease(part.keyspace(), write)).toList();
    return new CommitRequest.Part(
        part.keyspace(), part.user(), part.reads(), part.compares(), writes);
  }

  private Operation withLease(int keyspace, Operation write) {
    if (write instanceof Operation.Put put) {
      var key = new AddedKey(keyspace, put.key());
      var lease = leases.get(key);
      if (lease != null) {
        return Addition.putWithLease(put.key(), lease.id());
      } else if (ttlSeconds.containsKey(key)) {
        return Addition.putToExistingKey(put.key());
      }
    }
    return write;
  }

  private void ended(CommitOutcome outcome) {
    if (!(outcome instanceof CommitOutcome.Committed)) {
      revokeAll(() -> reply.done(outcome));
    } else {
      reply.done(outcome);
    }
  }

  /// Requires a commit that cannot take effect, because a revocation deletes the lease's keys.
  private void revokeAll(Runnable then) {
    if (leases.isEmpty() || elapsedMillis() >= request.timeoutMillis() / 2) {
      then.run();
      return;
    }
    var lease = leases.pollFirstEntry();
    host.revoke(lease.getKey(), lease.getValue().id(), () -> revokeAll(then));
  }

  /// Other writes of the commit can cause both errors, too. They are final once no add can.
  private void refused(ConcordException error) {
    long now = elapsedMillis();
    boolean lacksLease =
        error.code() == ErrorCode.KEY_NOT_FOUND
            ? leases.size() < ttlSeconds.size()
            : error.code() == ErrorCode.LEASE_NOT_FOUND
                && leases
                    .values()
                    .removeIf(lease -> now - lease.askedMillis() >= lease.ttlSeconds() * 1000);
    if (lacksLease) {
      grantMissing();
    } else if (error.code() == ErrorCode.NOT_AN_INTEGER
        || error.code() == ErrorCode.INTEGER_OVERFLOW) {
      revokeAll(() -> reply.failed(error));
    } else {
      reply.failed(error);
    }
  }

  private void grantMissing() {
    reads++;
    List<AddedKey> keys =
        ttlSeconds.keySet().stream().filter(key -> !leases.containsKey(key)).toList();
    grantNext(new ArrayDeque<>(keys));
  }

  private void grantNext(Queue<AddedKey> keys) {
    var key = keys.poll();
    if (elapsedMillis() >= request.timeoutMillis()) {
      var code = ErrorCode.UNHEALTHY;
      fail(new ConcordException(code, code.message() + ": an add got no lease in time"));
    } else if (key == null) {
      commit();
    } else if (reads >= MAX_READS) {
      grant(key, keys);
    } else {
      host.exists(
          key,
          exists -> {
            if (exists) {
              grantNext(keys);
            } else {
              grant(key, keys);
            }
          });
    }
  }

  private void grant(AddedKey key, Queue<AddedKey> rest) {
    long seconds = ttlSeconds.getOrDefault(key, 0L);
    long asked = elapsedMillis();
    host.grant(
        key,
        seconds,
        id -> {
          leases.put(key, new GrantedLease(id, seconds, asked));
          grantNext(rest);
        },
        this::fail);
  }

  /// An earlier request may have committed, so a resent one asks its shard in any case.
  private void fail(ConcordException error) {
    if (sent || !request.resent()) {
      reply.failed(error);
    } else {
      commit();
    }
  }

  private long elapsedMillis() {
    return (host.nanos() - startNanos) / 1_000_000;
  }
}
