package io.concordkv.client.transaction;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The priority, the deadline and the idempotency key of a transaction. Start with [#DEFAULT]; each
/// `with` method returns a modified copy.
public final class TransactionOptions {
  /// Normal priority, no deadline, and no idempotency key.
  public static final TransactionOptions DEFAULT =
      new TransactionOptions(TransactionPriority.NORMAL, null, null);

  private final TransactionPriority priority;
  private final @Nullable Duration timeout;
  private final @Nullable String idempotencyKey;

  private TransactionOptions(
      TransactionPriority priority, @Nullable Duration timeout, @Nullable String idempotencyKey) {
    this.priority = priority;
    this.timeout = timeout;
    this.idempotencyKey = idempotencyKey;
  }

  /// Sets the priority for locks and under overload. With etcd, only `NORMAL` works.
  public TransactionOptions withPriority(TransactionPriority priority) {
    return new TransactionOptions(Objects.requireNonNull(priority), timeout, idempotencyKey);
  }

  /// Sets a deadline for the whole transaction, counted from its start: its waits for turns and
  /// locks, its reads, all its attempts and its commit. Each request still has the call timeout.
  ///
  /// After the deadline, no request is sent and no attempt starts. A running block is not
  /// interrupted. The transaction then throws [io.concordkv.client.ClientException.Overdue] and has
  /// written nothing. It throws [io.concordkv.client.ClientException.OutcomeUnknown] instead if its
  /// commit is unresolved, or if its idempotency key could not be looked up in time.
  ///
  /// @throws IllegalArgumentException if `timeout` is not positive
  public TransactionOptions withTimeout(Duration timeout) {
    if (!timeout.isPositive()) {
      throw new IllegalArgumentException("the timeout is not positive: " + timeout);
    }
    return new TransactionOptions(priority, timeout, idempotencyKey);
  }

  /// Makes the transaction commit at most once for this key, also if another process repeats it.
  /// The cluster keeps the key for 24 hours after the commit. A transaction that writes nothing
  /// does not use up its key. etcd has no such keys.
  ///
  /// A repetition throws [io.concordkv.client.ClientException.Rejected] with `ALREADY_COMMITTED`,
  /// whatever its block returns or throws. That error has the
  /// [result][Transaction#setResult(String)] of the commit. After
  /// [io.concordkv.client.ClientException.OutcomeUnknown], repeat the transaction with the same
  /// key.
  ///
  /// @param key names the transaction, such as the ID of an order. It belongs to the keyspace and
  ///   the user of the client. It must have 1 to 255 bytes in UTF-8, and must not start with
  ///   `concord.`; otherwise, `transact` throws [IllegalArgumentException]
  public TransactionOptions withIdempotencyKey(String key) {
    return new TransactionOptions(priority, timeout, Objects.requireNonNull(key));
  }

  /// The priority for locks and under overload.
  public TransactionPriority priority() {
    return priority;
  }

  /// The time from the start to the deadline, if there is one.
  public Optional<Duration> timeout() {
    return Optional.ofNullable(timeout);
  }

  /// The chosen idempotency key, if there is one.
  public Optional<String> idempotencyKey() {
    return Optional.ofNullable(idempotencyKey);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof TransactionOptions that && asList().equals(that.asList());
  }

  @Override
  public int hashCode() {
    return asList().hashCode();
  }

  @Override
  public String toString() {
    return "TransactionOptions" + asList();
  }

  private List<?> asList() {
    return Arrays.asList(priority, timeout, idempotencyKey);
  }
}
