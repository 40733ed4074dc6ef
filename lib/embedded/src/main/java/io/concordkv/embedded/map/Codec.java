package io.concordkv.embedded.map;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.files.MapCodecs.CodecType;
import java.util.function.Function;

/// Converts the keys or values of a [StoredMap] to bytes and back. Any number of threads use a
/// codec at once.
///
/// For keys, the encoding defines equality and order: a map sorts by the unsigned bytes.
public final class Codec<T> {
  /// UTF-8, ordered by code points. A string with an unpaired surrogate is an
  /// [IllegalArgumentException].
  public static final Codec<String> STRING =
      new Codec<>(CodecType.STRING, OrderedEncodings::text, OrderedEncodings::toText);

  /// 4 bytes, in numeric order.
  public static final Codec<Integer> INTEGER =
      new Codec<>(CodecType.INTEGER, OrderedEncodings::ofInt, OrderedEncodings::toInt);

  /// 8 bytes, in numeric order.
  public static final Codec<Long> LONG =
      new Codec<>(CodecType.LONG, OrderedEncodings::ofLong, OrderedEncodings::toLong);

  /// 8 bytes, in the order of [Double#compare].
  public static final Codec<Double> DOUBLE =
      new Codec<>(CodecType.DOUBLE, OrderedEncodings::ofDouble, OrderedEncodings::toDouble);

  /// The bytes themselves.
  public static final Codec<Bytes> BYTES = of(bytes -> bytes, Bytes::detached);

  final CodecType type;
  private final Function<? super T, Bytes> encoder;
  private final Function<Bytes, ? extends T> decoder;

  private Codec(
      CodecType type, Function<? super T, Bytes> encoder, Function<Bytes, ? extends T> decoder) {
    this.type = type;
    this.encoder = requireNonNull(encoder, "encoder");
    this.decoder = requireNonNull(decoder, "decoder");
  }

  /// A codec of two functions that are inverse to each other. They run in the thread that calls the
  /// map, and must not return null. The result of `encoder` is copied, so it may reuse a buffer.
  public static <T> Codec<T> of(
      Function<? super T, Bytes> encoder, Function<Bytes, ? extends T> decoder) {
    requireNonNull(encoder, "encoder");
    return new Codec<>(
        CodecType.RAW,
        value ->
            Bytes.wrap(requireNonNull(encoder.apply(value), "the encoder returned null").toArray()),
        decoder);
  }

  /// Returns the stored form of a key or value.
  ///
  /// @throws NullPointerException if `value` is null, or the encoder returns null
  public Bytes encode(T value) {
    requireNonNull(value, "a stored key or value is never null");
    return encoder.apply(value);
  }

  /// Reverses [#encode]. An exception from the decoder reaches the caller unchanged.
  ///
  /// @throws NullPointerException if the decoder returns null
  public T decode(Bytes bytes) {
    return requireNonNull(
        decoder.apply(requireNonNull(bytes, "bytes")), "the decoder returned null");
  }
}
