package io.concordkv.base;

/// Stored bytes differ from the bytes that were written. Damaged data is never returned to a
/// client.
///
/// The message names the damaged file and offset, the failed check and the next step.
public final class CorruptionError extends Error {
  /// The next step for the operator of a single store or of a cluster member.
  public static final String ADVICE =
      "; damaged data is never served. Restore a backup, or keep the undamaged data with 'concord"
          + " engine repair'. In a cluster, remove this member and add it again with an empty"
          + " directory: the other members have all data";

  /// Reports corruption with a message that names the data and the failed check.
  public CorruptionError(String message) {
    super(message);
  }

  /// Reports corruption at a byte offset of a file; `why` names the failed check.
  public CorruptionError(String file, long offset, String why) {
    super("damaged file " + file + " at offset " + offset + ": " + why);
  }
}
