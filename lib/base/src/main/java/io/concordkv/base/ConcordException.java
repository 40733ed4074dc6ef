package io.concordkv.base;

/// A mistake of the caller, or an outcome that the caller has to handle. The code determines the
/// response to a client; the detail explains it to a person.
public final class ConcordException extends RuntimeException {
  private final ErrorCode code;

  /// Uses the code's standard message.
  public ConcordException(ErrorCode code) {
    this(code, code.message());
  }

  /// Uses `detail` in place of the code's standard message.
  public ConcordException(ErrorCode code, String detail) {
    super(detail);
    this.code = code;
  }

  /// The cause of the failure. Compare this instead of the message.
  public ErrorCode code() {
    return code;
  }

  /// Creates no stack trace: the exception reports an outcome, not a defect in the code.
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
