package io.concordkv.backup.schedule;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;
import java.util.stream.Stream;

/// The results of a schedule. The cluster replicates them, so that each member can report them and
/// a new leader continues the same backup.
///
/// @param current the id of the newest backup, or empty if there is none
/// @param count grows with each full backup, and with each renewal of the writer's lease
/// @param startedMillis the start of the newest backup
/// @param requestedMillis the request of the schedule that it has served
/// @param savedMillis the target has the writes from before this time. It is 0 if it has none
/// @param copiedBytes the progress of a running full backup; -1: none runs
/// @param error the current error, or empty if there is none
/// @param backups the newest ones of the target, oldest first
public record TargetState(
    String location,
    boolean encrypted,
    String current,
    long count,
    long startedMillis,
    long requestedMillis,
    long savedMillis,
    long copiedBytes,
    String error,
    List<Listed> backups,
    TargetEvidence evidence) {
  public static final TargetState NONE =
      new TargetState("", false, "", 0, 0, 0, 0, -1, "", List.of(), TargetEvidence.NONE);

  private static final int MAX_TEXT = 1000;
  private static final int MAX_SINGLE_BACKUPS = 100;

  /// A backup with its first and last restorable time.
  public record Listed(String id, long fromMillis, long toMillis, long sizeBytes) {
    public Listed {
      id = shortened(id);
    }
  }

  public TargetState {
    location = shortened(location);
    current = shortened(current);
    error = shortened(error);
    backups = List.copyOf(backups);
  }

  /// Whether it needs the trailing evidence, which a state that was stored by format 5 or earlier
  /// lacks.
  public boolean isExtended() {
    return !evidence.equals(TargetEvidence.NONE);
  }

  private static String shortened(String text) {
    return text.substring(0, Math.min(text.length(), MAX_TEXT));
  }

  /// The state after a backup without a schedule.
  public static TargetState ofSingle(
      String location, boolean encrypted, Listed backup, long nowMillis) {
    return new TargetState(
        location,
        encrypted,
        backup.id,
        1,
        nowMillis,
        0,
        Math.clamp(backup.toMillis, 1, nowMillis),
        -1,
        "",
        List.of(backup),
        TargetEvidence.NONE);
  }

  /// This state of a single backup, which also lists the backups that `earlier` has listed.
  public TargetState after(TargetState earlier) {
    var all =
        Stream.concat(
                earlier.backups.stream().filter(each -> !each.id.equals(current)), backups.stream())
            .toList();
    return new TargetState(
        location,
        encrypted,
        current,
        count,
        startedMillis,
        requestedMillis,
        savedMillis,
        copiedBytes,
        error,
        all.subList(Math.max(0, all.size() - MAX_SINGLE_BACKUPS), all.size()),
        TargetEvidence.NONE);
  }

  /// This state while no backup can run.
  public TargetState failing(String why) {
    return with(current, -1, why);
  }

  /// This state without a backup to continue.
  public TargetState withoutCurrent() {
    return with("", -1, error);
  }

  private TargetState with(String current, long copiedBytes, String error) {
    return new TargetState(
        location,
        encrypted,
        current,
        count,
        startedMillis,
        requestedMillis,
        savedMillis,
        copiedBytes,
        error,
        backups,
        evidence);
  }

  public ByteWriter write(ByteWriter out) {
    out.text(location).flag(encrypted).text(current).varint(count).varint(startedMillis);
    out.varint(requestedMillis).varint(savedMillis).u64(copiedBytes).text(error);
    out.list(
        backups,
        (w, each) -> w.text(each.id).u64(each.fromMillis).u64(each.toMillis).u64(each.sizeBytes));
    return isExtended() ? evidence.write(out) : out;
  }

  public static TargetState read(ByteReader in) {
    return new TargetState(
        in.text(),
        in.flag(),
        in.text(),
        in.varint(),
        in.varint(),
        in.varint(),
        in.varint(),
        in.u64(),
        in.text(),
        in.list(r -> new Listed(r.text(), r.u64(), r.u64(), r.u64())),
        in.remaining() == 0 ? TargetEvidence.NONE : TargetEvidence.read(in));
  }
}
