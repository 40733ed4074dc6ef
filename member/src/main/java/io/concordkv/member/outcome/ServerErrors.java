package io.concordkv.member.outcome;

import io.concordkv.base.ErrorCode;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.failure.TransportRefusals;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Identifies the errors of ConcordKV and of etcd for the commands. This class is internal.
public final class ServerErrors {
  private ServerErrors() {}

  /// The code of the error of a call, or null if it has none. The text decides only for an error
  /// without a name, such as one of etcd.
  public static @Nullable ErrorCode codeOf(@Nullable Throwable failure) {
    if (failure instanceof CompletionException wrapper) {
      return codeOf(wrapper.getCause());
    }
    var name = ErrorNames.of(failure);
    var text = failure == null ? "" : String.valueOf(failure.getMessage());
    return Stream.of(ErrorCode.values())
        .filter(code -> name.isEmpty() ? text.startsWith(code.message()) : code.name().equals(name))
        .max(Comparator.comparingInt(code -> code.message().length()))
        .orElse(null);
  }

  public static boolean is(@Nullable Throwable failure, ErrorCode... codes) {
    var code = codeOf(failure);
    return code != null && List.of(codes).contains(code);
  }

  /// Whether the caller lacks a permission, also that for a closed keyspace.
  public static boolean isDenied(Throwable failure) {
    var code = codeOf(failure);
    return code != null && code.kind() == ErrorCode.Kind.PERMISSION_DENIED;
  }

  /// Whether a message has too many bytes for the server, or for gRPC on either side.
  public static boolean isTooLarge(@Nullable Throwable failure) {
    return is(failure, ErrorCode.REQUEST_TOO_LARGE)
        || (failure != null && TransportRefusals.exceedsMessageLimit(failure));
  }
}
