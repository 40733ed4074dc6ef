package io.concordkv.raft;

import io.concordkv.base.Bytes;

/// One entry of the replicated log. Raft does not interpret the payload of a command.
public record Entry(long index, long term, Kind kind, Bytes payload) {
  /// The codes are part of the log format.
  public enum Kind {
    /// Appended by a new leader to commit the entries of earlier terms.
    NO_OP(0),
    COMMAND(1),
    /// A [ConfigurationEntry].
    CONFIGURATION(2);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    public int code() {
      return code;
    }
  }

  /// The size that counts against every limit in bytes: the payload plus 32 bytes for the other
  /// fields.
  public int bytes() {
    return bytes(payload);
  }

  /// The configuration in a CONFIGURATION entry.
  public Configuration configuration() {
    return ConfigurationEntry.decode(payload).next();
  }

  /// The configuration in a CONFIGURATION entry that follows `before`. Returns the object `before`
  /// if both are equal, which is the usual case, to save memory.
  public Configuration after(Configuration before) {
    var next = configuration();
    return next.equals(before) ? before : next;
  }

  public static int bytes(Bytes payload) {
    return payload.length() + 32;
  }

  public LogPosition position() {
    return new LogPosition(index, term);
  }
}
