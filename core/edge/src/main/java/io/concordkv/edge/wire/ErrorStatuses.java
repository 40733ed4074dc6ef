package io.concordkv.edge.wire;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.grpc.Status;
import java.util.EnumMap;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The gRPC status of each [ErrorCode]. Statuses are immutable, so each exists once.
public final class ErrorStatuses {
  /// Ends a stream whose caller must log in again. With this code, clients do so and continue.
  public static final Status SESSION_ENDED =
      Status.UNAVAILABLE.withDescription(
          "concordkv: the login of this stream has ended: log in again, and continue");

  /// A call over several keyspaces names the one that has failed.
  private static final Pattern KEYSPACE = Pattern.compile("^(keyspace [a-z0-9/-]+: )+");

  private static final EnumMap<ErrorCode, Status> BY_CODE = new EnumMap<>(ErrorCode.class);

  static {
    for (var code : ErrorCode.values()) {
      BY_CODE.put(code, family(code.kind()).withDescription(code.message() + advice(code)));
    }
  }

  private ErrorStatuses() {}

  public static Status of(ErrorCode code) {
    return Objects.requireNonNull(BY_CODE.get(code));
  }

  /// Returns the status of an error. If the message of `error` adds a detail to the text of the
  /// code, the status has it too. The name of the limit behind `too many requests` is in the cause.
  public static Status of(ConcordException error) {
    var status = of(error.code());
    var message = error.getMessage();
    if (message != null
        && error.code() == ErrorCode.TOO_MANY_REQUESTS
        && message.startsWith("concordkv: ")) {
      return status.withCause(error);
    }
    if (error.getCause() instanceof RejectedCounter counter) {
      status = status.withCause(counter);
    }
    return message != null && message.startsWith(error.code().message() + ": ")
        ? status.withDescription(message)
        : status;
  }

  /// The code of a status, also of one from another member or with added details. Returns null if
  /// it has none.
  public static @Nullable ErrorCode codeOf(Status status) {
    var described = status.getDescription();
    if (described == null) {
      return null;
    } else if (described.endsWith(ErrorCode.PARTLY_DELETED.message())) {
      return ErrorCode.PARTLY_DELETED;
    }
    var text = KEYSPACE.matcher(described).replaceFirst("");
    ErrorCode longest = null;
    for (var code : BY_CODE.keySet()) {
      if (of(code).getCode() == status.getCode()
          && text.startsWith(code.message())
          && (longest == null || code.message().length() > longest.message().length())) {
        longest = code;
      }
    }
    return longest;
  }

  /// Whether a member has refused a request for its size, before or after it has parsed it.
  public static boolean isTooLarge(Status status) {
    return codeOf(status) == ErrorCode.REQUEST_TOO_LARGE
        || String.valueOf(status.getDescription()).contains("larger than max");
  }

  /// Whether `text` has the message of `code`. Use it only where etcd's API carries an error
  /// without its status: in cancelled watches, health checks, and the errors of locks.
  public static boolean mentions(String text, ErrorCode code) {
    return text.contains(code.message());
  }

  /// The status of a watch that a member has cancelled for lack of memory; null for other reasons.
  public static @Nullable Status ofWatchWithoutMemory(String cancelReason) {
    return cancelReason.startsWith(ErrorCode.MEMORY_LIMIT.message())
        ? of(new ConcordException(ErrorCode.TOO_MANY_REQUESTS, cancelReason))
        : null;
  }

  /// The status of a watch that a shard has cancelled. The reason ends with the error's message.
  public static Status ofCancelledWatch(String cancelReason) {
    return BY_CODE.keySet().stream()
        .filter(code -> cancelReason.endsWith(code.message()))
        .map(ErrorStatuses::of)
        .findFirst()
        .orElse(Status.FAILED_PRECONDITION.withDescription(cancelReason));
  }

  /// Whether `status` is [#SESSION_ENDED], also if it comes from another member.
  public static boolean isSessionEnd(Status status) {
    return Objects.equals(SESSION_ENDED.getDescription(), status.getDescription());
  }

  /// Whether `status` is one of ConcordKV's errors that etcd does not have.
  public static boolean isOwn(Status status) {
    return String.valueOf(status.getDescription()).startsWith("concordkv: ");
  }

  /// Returns a sentence that follows the code's message. The message itself has to stay, because
  /// members of different releases recognize each other's errors by it.
  private static String advice(ErrorCode code) {
    return switch (code) {
      case FOREIGN_SNAPSHOT ->
          ". The cursor is from another range or keyspace, or from before the keyspace was restored or created again. Scan the new snapshot, and watch after its cursor";
      case IDEMPOTENCY_KEY_REUSED ->
          ". If the other request was concurrent and is rejected, the key is free again, and you can repeat this write with it";
      case TRANSACTION_TOO_LARGE -> ". The read of a key counts once, and a scan or an add twice";
      case TRANSACTION_RANGE_TOO_LARGE ->
          ". The keys of scanned and deleted ranges count. The stored values that it compares or keeps may have 64 MiB";
      default -> "";
    };
  }

  private static Status family(ErrorCode.Kind kind) {
    return switch (kind) {
      case CANCELED -> Status.CANCELLED;
      case INVALID_ARGUMENT -> Status.INVALID_ARGUMENT;
      case DEADLINE_EXCEEDED -> Status.DEADLINE_EXCEEDED;
      case NOT_FOUND -> Status.NOT_FOUND;
      case RESOURCE_EXHAUSTED -> Status.RESOURCE_EXHAUSTED;
      case FAILED_PRECONDITION -> Status.FAILED_PRECONDITION;
      case OUT_OF_RANGE -> Status.OUT_OF_RANGE;
      case UNAVAILABLE -> Status.UNAVAILABLE;
      case DATA_LOSS -> Status.DATA_LOSS;
      case PERMISSION_DENIED -> Status.PERMISSION_DENIED;
      case UNAUTHENTICATED -> Status.UNAUTHENTICATED;
      case ABORTED -> Status.ABORTED;
      case UNKNOWN -> Status.UNKNOWN;
    };
  }
}
