package io.concordkv.edge.wire;

import io.concordkv.base.Bytes;
import io.grpc.Metadata;
import java.util.Base64;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// The counter of an `OUT_OF_BOUNDS` error. Inside the process, it is the cause of the exception
/// and of its status. On the wire, it is two trailers.
public final class RejectedCounter extends Exception {
  public static final String KEY_NAME = "concord-key-bin";
  public static final String TTL_NAME = "concord-ttl";

  /// A longer key is omitted, because proxies and gRPC libraries reject large headers.
  private static final int MAX_KEY_BYTES = 1024;

  private static final Metadata.Key<byte[]> KEY =
      Metadata.Key.of(KEY_NAME, Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<String> TTL =
      Metadata.Key.of(TTL_NAME, Metadata.ASCII_STRING_MARSHALLER);

  private final byte @Nullable [] key;
  private final @Nullable String ttlSeconds;

  /// @param ttlSeconds the remaining TTL, or 0 if the key has none or it is unknown
  public RejectedCounter(Bytes key, long ttlSeconds) {
    this(
        key.length() <= MAX_KEY_BYTES ? ByteStrings.of(key).toByteArray() : null,
        ttlSeconds > 0 ? Long.toString(ttlSeconds) : null);
  }

  private RejectedCounter(byte @Nullable [] key, @Nullable String ttlSeconds) {
    super(null, null, false, false);
    this.key = key;
    this.ttlSeconds = ttlSeconds;
  }

  /// Returns the counter in the trailers of another member, or null if they have none.
  public static @Nullable RejectedCounter in(Metadata trailers) {
    return trailers.containsKey(KEY) || trailers.containsKey(TTL)
        ? new RejectedCounter(trailers.get(KEY), trailers.get(TTL))
        : null;
  }

  public void addTo(Metadata trailers) {
    if (key != null && !trailers.containsKey(KEY)) {
      trailers.put(KEY, key);
    }
    if (ttlSeconds != null && !trailers.containsKey(TTL)) {
      trailers.put(TTL, ttlSeconds);
    }
  }

  /// Passes the name and text of each trailer to `header`. The key is in base64.
  public void forEachHeader(BiConsumer<String, String> header) {
    if (key != null) {
      header.accept(KEY_NAME, Base64.getEncoder().encodeToString(key));
    }
    if (ttlSeconds != null) {
      header.accept(TTL_NAME, ttlSeconds);
    }
  }
}
