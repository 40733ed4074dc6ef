package io.concordkv.backup.store;

/// A repository cannot be used. The message names the cause and the next step.
public final class BackupException extends RuntimeException {
  /// The failures that callers handle differently.
  public enum Kind {
    /// The target is unreachable, full or forbidden. A later attempt may succeed.
    TARGET,
    /// An object is damaged or missing.
    DAMAGED,
    /// The request does not fit the repository, as with another cluster or a missing key.
    REFUSED
  }

  private final Kind kind;

  public BackupException(Kind kind, String message) {
    super(message, null, false, false);
    this.kind = kind;
  }

  public static BackupException refused(String message) {
    return new BackupException(Kind.REFUSED, message);
  }

  public static BackupException damaged(String object, String why) {
    return new BackupException(Kind.DAMAGED, "the object " + object + " is damaged: " + why);
  }

  public static BackupException missing(String object) {
    return new BackupException(Kind.DAMAGED, "the object " + object + " is missing");
  }

  public Kind kind() {
    return kind;
  }

  /// The message, which is never null.
  public String reason() {
    return String.valueOf(getMessage());
  }
}
