package io.concordkv.client.internal.failure;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The trailers that describe the counter of an `OUT_OF_BOUNDS` error.
public final class CounterTrailers {
  private static final Metadata.Key<byte[]> KEY =
      Metadata.Key.of("concord-key-bin", Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<String> TTL =
      Metadata.Key.of("concord-ttl", Metadata.ASCII_STRING_MARSHALLER);

  private CounterTrailers() {}

  /// Adds the key to the trailers of an error that the client raises in place of a member.
  public static Metadata withKey(Metadata trailers, ByteString key) {
    trailers.put(KEY, key.toByteArray());
    return trailers;
  }

  public static Optional<ByteString> key(@Nullable Throwable failure) {
    return value(failure, KEY).map(ByteString::copyFrom);
  }

  public static Optional<Duration> ttl(@Nullable Throwable failure) {
    return value(failure, TTL).map(Long::parseLong).map(Duration::ofSeconds);
  }

  private static <T> Optional<T> value(@Nullable Throwable failure, Metadata.Key<T> name) {
    return Optional.ofNullable(failure)
        .map(Status::trailersFromThrowable)
        .map(trailers -> trailers.get(name));
  }
}
