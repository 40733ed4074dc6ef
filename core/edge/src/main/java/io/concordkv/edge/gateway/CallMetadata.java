package io.concordkv.edge.gateway;

import io.concordkv.edge.wire.IdempotencyHeaders;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The gRPC metadata of an HTTP request: `Authorization`, which carries the token of a user, the
/// trace context, the idempotency key, and headers with the prefix `Grpc-Metadata-`.
final class CallMetadata {
  private static final String PREFIX = "grpc-metadata-";
  private static final List<String> UNPREFIXED =
      List.of("authorization", "traceparent", "tracestate");
  private static final Pattern KEY = Pattern.compile("[0-9a-z_.-]+");
  private static final Pattern VALUE = Pattern.compile("[ -~]*");
  private static final Pattern TIMEOUT = Pattern.compile("([0-9]{1,8})([HMSmun])");

  private CallMetadata() {}

  static Metadata of(GatewayRequest request) {
    var metadata = new Metadata();
    for (var header : request.headers()) {
      var name = header.getKey().toLowerCase(Locale.ROOT);
      if (UNPREFIXED.contains(name)) {
        add(metadata, name, header.getValue());
      } else if (name.equals(IdempotencyHeaders.NAME)
          || name.equals(PREFIX + IdempotencyHeaders.NAME)) {
        IdempotencyHeaders.addFromHttp(header.getValue(), metadata);
      } else if (name.startsWith(PREFIX)) {
        add(metadata, name.substring(PREFIX.length()), header.getValue());
      }
    }
    return metadata;
  }

  private static void add(Metadata metadata, String key, String value) {
    // Only the idempotency key has a binary form.
    if (KEY.matcher(key).matches()
        && !key.endsWith(Metadata.BINARY_HEADER_SUFFIX)
        && VALUE.matcher(value).matches()) {
      metadata.put(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER), value);
    }
  }

  /// The time limit of the header `Grpc-Timeout`, such as `500m` for 500 ms, or null.
  static @Nullable Duration timeout(GatewayRequest request) throws StatusException {
    for (var header : request.headers()) {
      if (header.getKey().equalsIgnoreCase("grpc-timeout")) {
        var parts = TIMEOUT.matcher(header.getValue());
        if (!parts.matches()) {
          throw Status.INVALID_ARGUMENT
              .withDescription("invalid grpc-timeout: " + header.getValue())
              .asException();
        }
        return Duration.of(Long.parseLong(parts.group(1)), unit(parts.group(2)));
      }
    }
    return null;
  }

  private static ChronoUnit unit(String letter) {
    return switch (letter) {
      case "H" -> ChronoUnit.HOURS;
      case "M" -> ChronoUnit.MINUTES;
      case "S" -> ChronoUnit.SECONDS;
      case "m" -> ChronoUnit.MILLIS;
      case "u" -> ChronoUnit.MICROS;
      default -> ChronoUnit.NANOS;
    };
  }
}
