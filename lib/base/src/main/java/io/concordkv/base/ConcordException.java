package io.concordkv.base;

/// A mistake of the caller, or an outcome that the caller has to handle. The code determines the
/// answer to a client; the detail explains it to a person.
public final class ConcordException extends RuntimeException {
  private final ErrorCode code;

  public ConcordException(ErrorCode code) {
    this(code, code.message());
  }

  public ConcordException(ErrorCode code, String detail) {
    super(detail);
    this.code = code;
  }

  public ErrorCode code() {
    return code;
  }

  /// Creates no stack trace: the exception reports an outcome, not a defect in the code.
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
