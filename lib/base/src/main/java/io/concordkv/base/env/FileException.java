package io.concordkv.base.env;

import org.jspecify.annotations.Nullable;

/// A failed file operation. It replaces the `IOException` of the platform. The message names the
/// operation, the file and the reason.
public final class FileException extends RuntimeException {
  /// The failures that a caller may handle differently.
  public enum Kind {
    NOT_FOUND("it does not exist"),
    EXISTS("it already exists"),
    LOCKED("it is open already, here or in another process"),
    NO_SPACE("no space is left"),
    FAILED("it failed");

    private final String said;

    Kind(String said) {
      this.said = said;
    }
  }

  private final Kind kind;

  /// Builds the message `cannot OPERATION PATH: REASON`. The reason comes from `cause`, or from
  /// `kind` if that is null.
  public FileException(Kind kind, String operation, String path, @Nullable Throwable cause) {
    super(
        "cannot "
            + operation
            + " "
            + path
            + ": "
            + (cause == null ? kind.said : cause.toString())
            + (kind == Kind.NO_SPACE && operation.equals("open")
                ? " (also check the free inodes)"
                : ""),
        cause);
    this.kind = kind;
  }

  /// The category of the failure, for example to recognize a full disk.
  public Kind kind() {
    return kind;
  }
}
