package io.concordkv.edge.keyspace;

import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/// Passes encoded messages on without parsing them.
final class PassedMessages implements MethodDescriptor.Marshaller<byte[]> {
  static final PassedMessages INSTANCE = new PassedMessages();

  private PassedMessages() {}

  private static final class Encoded extends ByteArrayInputStream implements KnownLength {
    Encoded(byte[] message) {
      super(message);
    }
  }

  @Override
  public InputStream stream(byte[] message) {
    return new Encoded(message);
  }

  @Override
  public byte[] parse(InputStream stream) {
    try {
      if (!(stream instanceof KnownLength)) {
        return stream.readAllBytes();
      }
      var message = new byte[stream.available()];
      int _ = stream.readNBytes(message, 0, message.length);
      return message;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
