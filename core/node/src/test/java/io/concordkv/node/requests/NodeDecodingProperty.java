package io.concordkv.node.requests;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.requests.NodeFrames.AnswerTo;
import io.concordkv.node.requests.NodeFrames.Ask;
import io.concordkv.node.requests.NodeFrames.Question;
import io.concordkv.node.table.Member;
import io.concordkv.testkit.DecoderFuzzer;
import io.concordkv.testkit.Simulation;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Damaged frames of other nodes, and damaged identity files.
final class NodeDecodingProperty {
  private static final int CASES = 3000;
  private static final Bytes REFUSED =
      NodeFrames.refused(7, new NodeFrames.Refused(9, ErrorCode.NO_SPACE, 0)).payload();
  private static final Bytes ASK =
      NodeFrames.ask(7, new Ask(9, Question.TIME_TO_LIVE, 44)).payload();
  private static final AnswerTo ANSWER =
      new AnswerTo(9, "gone", 3, new LeaseState(44, 5, 60, List.of(Bytes.of("a"), Bytes.of("b"))));

  private final FileSystem files = new Simulation(1).env("n").files();

  @Test
  void other_frames_are_refused_or_read_as_they_are() {
    DecoderFuzzer.check(CASES, List.of(REFUSED, ASK), NodeFrames::readRefused);
    var late = new NodeFrames.Refused(9, ErrorCode.NOT_LEADER, 300);
    var lateRefusal = NodeFrames.refused(7, late).payload();
    assertThat(NodeFrames.readRefused(lateRefusal)).isEqualTo(late);
    DecoderFuzzer.check(CASES, List.of(lateRefusal, REFUSED), NodeFrames::readRefused);
    var forwarded = new NodeFrames.ForwardedInTerm(300, Bytes.of("command"));
    var forward = NodeFrames.forward(7, forwarded).payload();
    assertThat(NodeFrames.readForwardedInTerm(forward)).isEqualTo(forwarded);
    DecoderFuzzer.check(CASES, List.of(forward), NodeFrames::readForwardedInTerm);
    DecoderFuzzer.check(CASES, List.of(ASK, REFUSED), NodeFrames::readAsk);
    DecoderFuzzer.check(
        CASES, List.of(NodeFrames.answer(7, ANSWER).payload(), ASK), NodeFrames::readAnswer);
  }

  @Test
  void an_unknown_name_in_a_frame_is_damage() {
    var unknown = new ByteWriter().u64(9).text("NO_SUCH_WORD").u64(44).finish();
    assertThatThrownBy(() -> NodeFrames.readRefused(unknown))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("NO_SUCH_WORD");
    assertThatThrownBy(() -> NodeFrames.readAsk(unknown)).isInstanceOf(CorruptionError.class);
  }

  @Test
  void another_identity_is_refused_or_read_as_it_is() {
    var urls = List.of("http://127.0.0.1:1", "http://127.0.0.1:2");
    var members =
        List.of(
            Member.unstarted(7, urls, MemberType.VOTER),
            Member.unstarted(8, List.of(), MemberType.WITNESS));
    var identity = new MemberIdentity(5, 7, 99, true, members);
    identity.write(files);
    var valid = stored();
    assertThat(read(valid)).isEqualTo(identity);
    DecoderFuzzer.check(CASES, List.of(valid), DecoderFuzzer::withChecksum, this::read);
  }

  private Bytes stored() {
    try (var file = files.open("identity", FileSystem.Mode.READ)) {
      var bytes = ByteBuffer.allocate((int) file.size());
      file.read(0, bytes);
      return Bytes.wrap(bytes.array());
    }
  }

  private MemberIdentity read(Bytes content) {
    try (var file = files.open("identity", FileSystem.Mode.WRITE)) {
      file.truncate(0);
      file.write(0, content.toByteBuffer());
    }
    return MemberIdentity.read(files);
  }
}
