package io.concordkv.cli.migrate;

import com.google.protobuf.ByteString;
import io.concordkv.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.util.List;

/// Measures the time for which no client has written to the source.
///
/// The deletion of a key with a lease does not count, since the leases of stopped clients expire.
final class QuietPeriod {
  private static final Duration REMINDER_PERIOD = Duration.ofSeconds(10);

  private final Duration required;
  private final PatientClient target;
  private long sinceNanos = System.nanoTime();
  private long reminderNanos = sinceNanos;
  private ByteString lastKey = ByteString.EMPTY;

  QuietPeriod(Duration required, PatientClient target) {
    this.required = required;
    this.target = target;
  }

  Duration required() {
    return required;
  }

  /// Returns whether a client has made one of `changes`, which the target must not have yet.
  boolean observe(List<KeyValue> changes) throws InterruptedException {
    for (var change : changes) {
      if (change.getVersion() != 0 || !hasLease(change.getKey())) {
        lastKey = change.getKey();
        restart();
        return true;
      }
    }
    return false;
  }

  private boolean hasLease(ByteString key) throws InterruptedException {
    return target.call(client -> client.kv().get(key)).filter(it -> it.getLease() != 0).isPresent();
  }

  /// True at most once in 10 s.
  boolean isReminderDue() {
    boolean due = System.nanoTime() - reminderNanos >= 0;
    reminderNanos = due ? System.nanoTime() + REMINDER_PERIOD.toNanos() : reminderNanos;
    return due;
  }

  void restart() {
    sinceNanos = System.nanoTime();
  }

  boolean hasPassed() {
    return System.nanoTime() - sinceNanos >= required.toNanos();
  }

  /// The key of the last write, or empty if there was none.
  ByteString lastKey() {
    return lastKey;
  }
}
