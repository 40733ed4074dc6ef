package io.concordkv.transport.grpc;

import io.concordkv.base.Bytes;
import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;

/// The methods of the peer service. Their messages are plain bytes.
final class RawMessages implements MethodDescriptor.Marshaller<Bytes> {
  static final MethodDescriptor<Bytes, Bytes> CARRY =
      method("Carry", MethodDescriptor.MethodType.BIDI_STREAMING);

  /// The request is empty. The response is the cluster id (8 bytes) and the list of members in
  /// JSON.
  static final MethodDescriptor<Bytes, Bytes> MEMBERS =
      method("Members", MethodDescriptor.MethodType.UNARY);

  private RawMessages() {}

  private static MethodDescriptor<Bytes, Bytes> method(
      String name, MethodDescriptor.MethodType type) {
    return MethodDescriptor.<Bytes, Bytes>newBuilder()
        .setType(type)
        .setFullMethodName(
            MethodDescriptor.generateFullMethodName("concordkv.peer.v1.Frames", name))
        .setRequestMarshaller(new RawMessages())
        .setResponseMarshaller(new RawMessages())
        .build();
  }

  /// Returns the message for frames with a total size of `bytes`.
  static Bytes of(List<Frame> frames, int bytes) {
    var message = new byte[bytes];
    var out = ByteBuffer.wrap(message);
    for (var frame : frames) {
      FrameCodec.encode(frame, out);
    }
    return Bytes.wrap(message);
  }

  @Override
  public InputStream stream(Bytes message) {
    return new Whole(message);
  }

  @Override
  public Bytes parse(InputStream stream) {
    try {
      return Bytes.wrap(stream.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Reports its length to gRPC, which avoids a second buffer.
  private static final class Whole extends ByteArrayInputStream implements KnownLength {
    Whole(Bytes message) {
      super(message.sharedArray(), message.sharedOffset(), message.length());
    }
  }
}
