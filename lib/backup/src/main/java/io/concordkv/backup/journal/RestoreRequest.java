package io.concordkv.backup.journal;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The choices of the operator for a restore. They travel in the id of the plan.
///
/// @param backup the id of the backup
/// @param millis the time of the restored state
/// @param original the saved name of a single keyspace, or empty if all keyspaces are restored
/// @param options a digest of the options that have selected the state
/// @param shards a digest of the restored shards and of their new names, with any [#floor] as a
///   suffix
public record RestoreRequest(
    String backup, long millis, String original, Users users, String options, String shards) {
  private static final Pattern ID =
      Pattern.compile(
          "([^ ]+) (\\d{1,18}) ([^ ]*) (PRESENT|TARGET|SAVED) (\\w*) (\\w*)(?:"
              + RestoreDestination.Plan.SHORT_TRIAL
              + ")?");

  private static final Pattern FLOOR = Pattern.compile("_(\\d{1,18})$");

  /// The users, roles and state of authentication that a restored keyspace gets.
  public enum Users {
    /// Those that protect the replaced keyspace, or the original of a copy; otherwise the saved
    /// ones.
    PRESENT,
    /// Those that protect the replaced keyspace, or otherwise the saved ones. The original of a
    /// copy does not count.
    TARGET,
    /// Those of the backup.
    SAVED
  }

  /// Returns null for a plan that was stored by format 5 or earlier.
  public static @Nullable RestoreRequest ofPlanId(String id) {
    var parts = ID.matcher(id);
    return parts.matches()
        ? new RestoreRequest(
            parts.group(1),
            Long.parseLong(parts.group(2)),
            parts.group(3),
            Users.valueOf(parts.group(4)),
            parts.group(5),
            parts.group(6))
        : null;
  }

  /// The least position and bumped revision after the restore, or 0 if there is no such bound.
  public long floor() {
    var found = FLOOR.matcher(shards);
    return found.find() ? Long.parseLong(found.group(1)) : 0;
  }

  /// This request with a [#floor]. Stored plans have it as a part of the digest.
  public RestoreRequest withFloor(long floor) {
    return floor == 0
        ? this
        : new RestoreRequest(backup, millis, original, users, options, shards + "_" + floor);
  }

  public String planId() {
    return String.join(" ", backup, Long.toString(millis), original, users.name(), options, shards);
  }
}
