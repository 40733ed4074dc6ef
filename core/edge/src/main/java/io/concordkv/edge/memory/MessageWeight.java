package io.concordkv.edge.memory;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.concordkv.edge.wire.NetworkLimits;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Estimates the memory of a parsed message from its encoding. A field of two bytes can become an
/// object of a hundred, so the size on the wire is no bound.
public final class MessageWeight {
  /// The memory of a call covers smaller messages.
  private static final int SMALL_BYTES = 64;

  /// An inner message, with the record that the node makes of it.
  private static final int MESSAGE_BYTES = 96;

  private static final int FIELD_BYTES = 24;

  /// The parser keeps a field that it does not know in five lists.
  private static final int UNKNOWN_FIELD_BYTES = 256;

  private MessageWeight() {}

  /// A message has more levels than [NetworkLimits#MESSAGE_DEPTH].
  public static final class TooDeepException extends InvalidProtocolBufferException {
    private TooDeepException() {
      super("a request has at most " + NetworkLimits.MESSAGE_DEPTH + " levels of messages");
    }
  }

  /// @throws IOException if the message is malformed or too deep
  public static long of(byte[] message, Descriptor type) throws IOException {
    return message.length
        + (message.length <= SMALL_BYTES
            ? 0
            : fields(CodedInputStream.newInstance(message), type, 0));
  }

  /// @param type the type of the message, or null for an unknown group
  private static long fields(CodedInputStream input, @Nullable Descriptor type, int depth)
      throws IOException {
    if (depth > NetworkLimits.MESSAGE_DEPTH) {
      throw new TooDeepException();
    }
    long bytes = 0;
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      int kind = WireFormat.getTagWireType(tag);
      var field = type == null ? null : type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      boolean delimited = kind == WireFormat.WIRETYPE_LENGTH_DELIMITED;
      if (kind == WireFormat.WIRETYPE_END_GROUP) {
        break;
      } else if (kind == WireFormat.WIRETYPE_START_GROUP) {
        bytes += UNKNOWN_FIELD_BYTES + fields(input, null, depth + 1);
      } else if (field != null && delimited && field.getType() == FieldDescriptor.Type.MESSAGE) {
        int outer = input.pushLimit(input.readRawVarint32());
        bytes += MESSAGE_BYTES + fields(input, field.getMessageType(), depth + 1);
        input.popLimit(outer);
      } else if (field != null && delimited && field.isPackable()) {
        bytes += packed(input, field);
      } else {
        input.skipField(tag);
        boolean known = field != null && field.getLiteType().getWireType() == kind;
        bytes += known ? FIELD_BYTES : UNKNOWN_FIELD_BYTES;
      }
    }
    return bytes;
  }

  /// A list of numbers grows by half. Each takes 1 to 10 bytes on the wire, so they are counted.
  private static long packed(CodedInputStream input, FieldDescriptor field) throws IOException {
    int outer = input.pushLimit(input.readRawVarint32());
    long count = 0;
    for (; !input.isAtEnd(); count++) {
      input.skipField(field.getLiteType().getWireType());
    }
    input.popLimit(outer);
    return count * Long.BYTES * 3 / 2;
  }
}
