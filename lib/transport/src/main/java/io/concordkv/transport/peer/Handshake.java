package io.concordkv.transport.peer;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.concordkv.transport.Lane;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The start of a connection. The dialing node sends a hello with its identity and the node that it
/// expects; the accepting node welcomes or refuses it. Both messages have a checksum and are
/// validated before use. See docs/formats/frame.md.
public final class Handshake {
  /// Size of a hello without the address of the dialing node.
  public static final int HELLO_BYTES = 44;

  public static final int ANSWER_BYTES = 11;
  public static final int VERSION = 2;

  /// The group of the frames that carry the hello and the response of the reverse direction.
  static final long REVERSE_GROUP = -1;

  private static final int MAGIC = 0x434B5650; // "CKVP"
  private static final int CRC_BYTES = 4;
  private static final int MAX_ADDRESS_BYTES = 0xFF;

  private Handshake() {}

  /// The codes are part of the format.
  public enum Answer {
    WELCOME(0, "welcome"),
    OTHER_VERSION(1, "the peer speaks another version of the protocol"),
    OTHER_CLUSTER(2, "the peer belongs to another cluster"),
    OTHER_NODE(3, "another node listens at this address, for example the member's replacement"),
    SAME_NODE(4, "the peer uses the id of this node"),
    REMOVED(5, "this node was removed from the cluster"),
    LOST_ITS_DATA(6, "this node lost the data of its member; remove the member and add it again");

    private static final Answer[] BY_CODE = values();

    private final int code;
    private final String text;

    Answer(int code, String text) {
      this.code = code;
      this.text = text;
    }
  }

  /// @param directoryId the directory id of the dialing node: it changes if the node loses its data
  /// @param address the address of the dialing node as host:port, for a peer that does not know it
  ///   yet; may be empty
  public record Hello(
      int version, Lane lane, long cluster, long from, long to, long directoryId, String address) {}

  public static Bytes write(Hello hello) {
    var address = Bytes.of(hello.address);
    Check.that(address.length() <= MAX_ADDRESS_BYTES, "an address has at most 255 bytes");
    var out =
        new ByteWriter(HELLO_BYTES + address.length())
            .u32(MAGIC)
            .u16(hello.version)
            .u8(hello.lane.code());
    out.u64(hello.cluster).u64(hello.from).u64(hello.to).u64(hello.directoryId);
    return out.u8(address.length()).raw(address).u32(out.crc(0)).finish();
  }

  /// The size of a hello, given the length byte before its address.
  public static int helloBytes(int addressBytes) {
    return HELLO_BYTES + addressBytes;
  }

  /// Null if the bytes are not a valid hello.
  static @Nullable Hello readHello(Bytes hello) {
    if (hello.length() < HELLO_BYTES
        || hello.length() > HELLO_BYTES + MAX_ADDRESS_BYTES
        || !genuine(hello, hello.length())) {
      return null;
    }
    var in = new ByteReader(hello.slice(Integer.BYTES));
    int version = in.u16();
    var lane = Lane.of(in.u8());
    long cluster = in.u64();
    long from = in.u64();
    long to = in.u64();
    long directoryId = in.u64();
    int length = in.u8();
    if (lane == null || length != hello.length() - HELLO_BYTES) {
      return null;
    }
    int end = hello.length() - CRC_BYTES;
    var address = hello.slice(end - length, end).toUtf8();
    return new Hello(version, lane, cluster, from, to, directoryId, address);
  }

  public static Bytes write(Answer answer) {
    var out = new ByteWriter(ANSWER_BYTES).u32(MAGIC).u16(VERSION).u8(answer.code);
    return out.u32(out.crc(0)).finish();
  }

  /// Null if the bytes are not a valid response.
  public static @Nullable Answer readAnswer(Bytes answer) {
    int code = genuine(answer, ANSWER_BYTES) ? answer.at(ANSWER_BYTES - CRC_BYTES - 1) : -1;
    return code >= 0 && code < Answer.BY_CODE.length ? Answer.BY_CODE[code] : null;
  }

  /// The error message for a response other than "welcome".
  public static String refusal(@Nullable Answer answer) {
    Check.that(answer != Answer.WELCOME, "the answer is a refusal");
    return "refused: " + (answer == null ? "no peer listens at this address" : answer.text);
  }

  /// The message for the log of the node that refuses.
  static String refusal(Hello said, Answer answer) {
    return "refused peer=%x cluster=%x version=%d for node=%x: %s"
        .formatted(said.from(), said.cluster(), said.version(), said.to(), answer.name());
  }

  /// Sends a hello or a response on an open connection.
  static void sendReverse(Line line, Lane lane, Bytes message) {
    var frame = new Frame(lane, REVERSE_GROUP, 0, message);
    line.write(List.of(frame), FrameCodec.encodedBytes(frame), () -> {});
    line.flush();
  }

  private static boolean genuine(Bytes message, int length) {
    if (message.length() != length) {
      return false;
    }
    int crc = Crc32c.of(message.slice(0, length - CRC_BYTES));
    return new ByteReader(message).u32() == MAGIC
        && new ByteReader(message.slice(length - CRC_BYTES)).u32() == crc;
  }
}
