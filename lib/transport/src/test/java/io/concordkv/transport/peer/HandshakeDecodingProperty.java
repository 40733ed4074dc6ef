package io.concordkv.transport.peer;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.testkit.DecoderFuzzer;
import io.concordkv.transport.Frame;
import io.concordkv.transport.FrameCodec;
import io.concordkv.transport.Lane;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Modified messages, which any program could send to the peer port. Half of them have a valid
/// checksum.
final class HandshakeDecodingProperty {
  private static final int CASES = 5000;
  private static final int MAX_FRAME_BYTES = 1 << 20;

  @Test
  void a_modified_hello_is_refused_or_decoded_exactly() {
    var short_ = Handshake.write(new Handshake.Hello(2, Lane.BULK, 0xC1, 0xA, 0xB, 0xD, ""));
    var whole = Handshake.write(new Handshake.Hello(2, Lane.DATA, 1, 2, 3, 4, "host:2380"));
    DecoderFuzzer.check(
        CASES,
        List.of(short_, whole),
        DecoderFuzzer::withChecksum,
        words -> Objects.requireNonNullElse(Handshake.readHello(words), "none"));
  }

  @Test
  void a_modified_answer_is_refused_or_decoded_exactly() {
    DecoderFuzzer.check(
        CASES,
        List.of(Handshake.write(Handshake.Answer.WELCOME)),
        DecoderFuzzer::withChecksum,
        words -> Objects.requireNonNullElse(Handshake.readAnswer(words), "none"));
  }

  @Test
  void a_modified_frame_is_refused_or_decoded_exactly() {
    var frames =
        List.of(
            FrameCodec.encode(new Frame(Lane.DATA, 7, 65, Bytes.of("concord"))),
            FrameCodec.encode(new Frame(Lane.CONTROL, -1, 255, Bytes.EMPTY)));
    DecoderFuzzer.check(
        CASES,
        frames,
        HandshakeDecodingProperty::withChecksumBefore,
        bytes -> FrameCodec.decode(bytes.toByteBuffer(), MAX_FRAME_BYTES));
  }

  private static Bytes withChecksumBefore(Bytes damaged) {
    if (damaged.length() < 4) {
      return damaged;
    }
    var covered = new ByteWriter().raw(damaged.slice(4));
    return new ByteWriter().u32(covered.crc(0)).raw(covered.finish()).finish();
  }
}
