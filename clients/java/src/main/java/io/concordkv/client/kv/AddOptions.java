package io.concordkv.client.kv;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The bounds of an atomic add, and the expiry of a key that it creates. Start with [#DEFAULT];
/// each `with` method returns a modified copy.
///
/// An existing key keeps its lease and its expiry. An add throws [IllegalArgumentException] if its
/// time to live is not positive, or if it has both a time to live and a lease.
public final class AddOptions {
  /// No bounds, and no expiry.
  public static final AddOptions DEFAULT = new AddOptions(Long.MIN_VALUE, Long.MAX_VALUE, null, 0);

  private final long min;
  private final long max;
  private final @Nullable Duration timeToLive;
  private final long lease;

  private AddOptions(long min, long max, @Nullable Duration timeToLive, long lease) {
    this.min = min;
    this.max = max;
    this.timeToLive = timeToLive;
    this.lease = lease;
  }

  /// Makes the add fail with `OUT_OF_BOUNDS` if the sum would be less than `min`.
  public AddOptions withMin(long min) {
    return new AddOptions(min, max, timeToLive, lease);
  }

  /// Makes the add fail with `OUT_OF_BOUNDS` if the sum would be greater than `max`.
  public AddOptions withMax(long max) {
    return new AddOptions(min, max, timeToLive, lease);
  }

  /// Makes the cluster delete a key that the add creates after this time. It is rounded up to
  /// seconds, and the cluster may grant more.
  public AddOptions withTimeToLive(Duration timeToLive) {
    return new AddOptions(min, max, Objects.requireNonNull(timeToLive), lease);
  }

  /// Attaches a key that the add creates to the lease with this ID, or to none if it is 0. If that
  /// lease has ended, the creation fails with `LEASE_NOT_FOUND`.
  public AddOptions withLease(long lease) {
    return new AddOptions(min, max, timeToLive, lease);
  }

  /// The smallest permitted sum.
  public long min() {
    return min;
  }

  /// The largest permitted sum.
  public long max() {
    return max;
  }

  /// The time to live of a new key, if it has one.
  public Optional<Duration> timeToLive() {
    return Optional.ofNullable(timeToLive);
  }

  /// The lease ID of a new key, or 0 if it has none.
  public long lease() {
    return lease;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof AddOptions that && asList().equals(that.asList());
  }

  @Override
  public int hashCode() {
    return asList().hashCode();
  }

  @Override
  public String toString() {
    return "AddOptions" + asList();
  }

  private List<?> asList() {
    return Arrays.asList(min, max, timeToLive, lease);
  }
}
