package io.concordkv.backup.schedule;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// The rules for the backups to one target.
///
/// @param name that of the target
/// @param uploadMillis the period of uploads of changes, or 0 for no such uploads
/// @param requestedMillis the time of its creation, or of the last request for a backup
/// @param proveMillis the period of restores into a temporary node, or 0 for no such restores
/// @param adopts whether the requested backup takes over any repository at the target
public record BackupSchedule(
    String name,
    long everyMillis,
    long keepMillis,
    long uploadMillis,
    long requestedMillis,
    long proveMillis,
    boolean adopts) {
  /// Limit of the targets of a member, and of the schedules of a cluster.
  public static final int MAX_COUNT = 4;

  private static final long LONGEST_MILLIS = Duration.ofDays(36_500).toMillis();
  private static final long LONGEST_UPLOAD_MILLIS = Duration.ofHours(1).toMillis();
  private static final long GRACE_MILLIS = Duration.ofMinutes(5).toMillis();

  /// Whether it needs the trailing fields, which a schedule that was stored by format 5 or earlier
  /// lacks.
  public boolean isExtended() {
    return proveMillis != 0 || adopts;
  }

  /// A backup each day, kept for a week, with an upload every 10 seconds.
  public static BackupSchedule usual(String name, long nowMillis) {
    return new BackupSchedule(
        name,
        Duration.ofDays(1).toMillis(),
        Duration.ofDays(7).toMillis(),
        10_000,
        nowMillis,
        0,
        false);
  }

  /// The reason why the periods are invalid, or null if they are valid.
  public @Nullable String problem() {
    if (everyMillis < 1000 || everyMillis > LONGEST_MILLIS) {
      return "the period of full backups must be from 1 second to 100 years";
    } else if (keepMillis < 0 || keepMillis > LONGEST_MILLIS) {
      return "the retained period must be from 0 to 100 years";
    } else if (uploadMillis != 0 && (uploadMillis < 100 || uploadMillis > LONGEST_UPLOAD_MILLIS)) {
      return "the period of uploads must be from 100 ms to 1 hour";
    } else if (proveMillis != 0 && (proveMillis < 1000 || proveMillis > LONGEST_MILLIS)) {
      return "the period of test restores must be 0, or from 1 second to 100 years";
    }
    return null;
  }

  public boolean continuous() {
    return uploadMillis > 0;
  }

  /// The start of the next full backup.
  public long nextMillis(TargetState state) {
    return state.requestedMillis() == requestedMillis && !state.current().isEmpty()
        ? state.startedMillis() + everyMillis
        : requestedMillis;
  }

  /// Whether a full backup is late by half its period, or an upload by a whole one, plus 5 minutes.
  public boolean isOverdue(TargetState state, long nowMillis) {
    long since = state.savedMillis() == 0 ? requestedMillis : state.startedMillis();
    boolean uploads = continuous() && state.savedMillis() != 0;
    boolean firstFails = state.savedMillis() == 0 && !state.error().isEmpty();
    return nowMillis - since > (firstFails ? 0 : everyMillis * 3 / 2) + GRACE_MILLIS
        || (uploads && nowMillis - state.savedMillis() > 2 * uploadMillis + GRACE_MILLIS);
  }

  public ByteWriter write(ByteWriter out) {
    out.text(name)
        .varint(everyMillis)
        .varint(keepMillis)
        .varint(uploadMillis)
        .varint(requestedMillis);
    return isExtended() ? out.varint(proveMillis).flag(adopts) : out;
  }

  public static BackupSchedule read(ByteReader in) {
    return new BackupSchedule(
        in.text(),
        in.varint(),
        in.varint(),
        in.varint(),
        in.varint(),
        in.remaining() == 0 ? 0 : in.varint(),
        in.remaining() > 0 && in.flag());
  }
}
