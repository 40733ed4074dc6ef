package io.concordkv.edge.forward;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The codec of a unary gRPC call in frames. The format is docs/formats/node-frames.md.
final class CallFrames {
  /// Limit of a request with its headers, and of the response to a read. Larger frames would delay
  /// the log's entries, and need a reservation of memory.
  static final int MAX_BYTES = 16 << 10;

  /// Replaces the response to a read that exceeds [#MAX_BYTES].
  static final Bytes TOO_LARGE = Bytes.EMPTY;

  private CallFrames() {}

  /// @param timeoutNanos the time limit of the call, or [Long#MAX_VALUE] if it has none
  record Request(String method, Metadata headers, long timeoutNanos, Bytes message) {
    Bytes encode() {
      var out = new ByteWriter(512 + message.length()).text(method);
      return write(out, headers).u64(timeoutNanos).raw(message).finish();
    }

    static Request decode(Bytes encoded) {
      var in = new ByteReader(encoded);
      return new Request(in.text(), metadata(in), in.u64(), in.rest());
    }
  }

  /// @param headers null if the call has failed before it sent any
  record Response(
      @Nullable Metadata headers, @Nullable Bytes message, Status status, Metadata trailers) {
    Bytes encode() {
      var out = new ByteWriter(256).flag(headers != null);
      if (headers != null) {
        write(out, headers);
      }
      out.flag(message != null);
      if (message != null) {
        out.bytes(message);
      }
      out.u8(status.getCode().value());
      out.text(Objects.requireNonNullElse(status.getDescription(), ""));
      return write(out, trailers).finish();
    }

    static Response decode(Bytes encoded) {
      var in = new ByteReader(encoded);
      var headers = in.flag() ? metadata(in) : null;
      var message = in.flag() ? in.bytes() : null;
      var status = Status.fromCodeValue(in.u8());
      var text = in.text();
      return new Response(
          headers, message, text.isEmpty() ? status : status.withDescription(text), metadata(in));
    }
  }

  private static ByteWriter write(ByteWriter out, Metadata metadata) {
    var parts = Arrays.asList(InternalMetadata.serialize(metadata));
    return out.list(parts, (to, part) -> to.bytes(Bytes.wrap(part)));
  }

  private static Metadata metadata(ByteReader in) {
    var parts = in.list(from -> from.bytes().toArray());
    return InternalMetadata.newMetadata(parts.toArray(new byte[0][]));
  }
}
