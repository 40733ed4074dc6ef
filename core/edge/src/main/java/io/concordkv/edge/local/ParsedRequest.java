package io.concordkv.edge.local;

import com.google.protobuf.MessageLite;
import io.grpc.KnownLength;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/// The request of a call inside this process. `RequestParser` takes the message as it is. It is
/// encoded only if the call is forwarded. Internal.
public final class ParsedRequest extends InputStream implements KnownLength {
  private final MessageLite message;

  /// The encoded message, or null as long as nobody has read it as bytes.
  private @Nullable ByteArrayInputStream encoded;

  /// @param message its sender accounts for its memory
  public ParsedRequest(MessageLite message) {
    this.message = message;
  }

  public MessageLite message() {
    return message;
  }

  private ByteArrayInputStream encoded() {
    if (encoded == null) {
      encoded = new ByteArrayInputStream(message.toByteArray());
    }
    return encoded;
  }

  @Override
  public int available() {
    return encoded == null ? message.getSerializedSize() : encoded.available();
  }

  @Override
  public int read() {
    return encoded().read();
  }

  @Override
  public int read(byte[] into, int offset, int length) {
    return encoded().read(into, offset, length);
  }

  @Override
  public byte[] readAllBytes() {
    return encoded().readAllBytes();
  }
}
