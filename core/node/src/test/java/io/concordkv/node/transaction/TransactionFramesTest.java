package io.concordkv.node.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.transaction.TransactionFrames.Content;
import io.concordkv.node.transaction.TransactionFrames.Envelope;
import io.concordkv.node.transaction.TransactionFrames.ForShard;
import io.concordkv.node.transaction.TransactionFrames.OfLocks;
import io.concordkv.node.transaction.TransactionFrames.Result;
import io.concordkv.txn.AttemptResult;
import io.concordkv.txn.LockAnswer;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionMessage;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/// Two swapped results would turn a commit into an abort, so each one has fixed bytes.
final class TransactionFramesTest {
  private static final TransactionId ID = new TransactionId(1, 2, 3);
  private static final ErrorCode CODE = ErrorCode.TIMEOUT;

  /// In the order of their codes.
  private static final List<StepResult> STEPS =
      List.of(
          new StepResult.Done(9),
          new StepResult.Locked(ID),
          new StepResult.Failed(-1),
          new StepResult.Refused(CODE),
          new StepResult.Moved(),
          new StepResult.CommittedEarlier(),
          new StepResult.Unknown());

  private static final List<AttemptResult> ATTEMPTS =
      List.of(
          new AttemptResult.Committed(List.of()),
          new AttemptResult.Failed(4, -1),
          new AttemptResult.Refused(CODE),
          new AttemptResult.Again(),
          new AttemptResult.Unknown(),
          new AttemptResult.Added(-5),
          new AttemptResult.Interrupted(),
          new AttemptResult.Repeated(Bytes.of("7")));

  private static final List<LockAnswer> LOCKS =
      List.of(
          new LockAnswer.Granted(), new LockAnswer.Refused(CODE, "why"), new LockAnswer.Moved());

  @Test
  void each_vote_has_its_code() {
    check(
        StepResult.class,
        STEPS,
        STEPS.get(4),
        each -> new ForShard(new TransactionMessage.Vote(ID, 7, each), 0));
  }

  @Test
  void each_result_of_an_attempt_has_its_code() {
    check(AttemptResult.class, ATTEMPTS, ATTEMPTS.getFirst(), each -> new Result(7, each));
  }

  @Test
  void each_response_to_a_lock_request_has_its_code() {
    check(
        LockAnswer.class,
        LOCKS,
        LOCKS.getFirst(),
        each -> new OfLocks(new LockMessage.Answer(7, each)));
  }

  /// @param bare a result without fields, whose frame ends with its code
  private static <T> void check(Class<T> type, List<T> all, T bare, Function<T, Content> content) {
    assertThat(all.stream().<Class<?>>map(Object::getClass))
        .containsExactlyInAnyOrder(type.getPermittedSubclasses());
    var shortest = TransactionFrames.encode(1, new Envelope(5, true, content.apply(bare)));
    int codeAt = shortest.payload().length() - 1;
    for (var each : all) {
      var envelope = new Envelope(5, true, content.apply(each));
      var frame = TransactionFrames.encode(1, envelope);
      assertThat((int) frame.payload().at(codeAt)).isEqualTo(all.indexOf(each));
      assertThat(TransactionFrames.decode(frame)).isEqualTo(envelope);
    }
    var unknown = new ByteWriter().raw(shortest.payload().slice(0, codeAt)).u8(all.size()).finish();
    assertThatThrownBy(() ->
            TransactionFrames.decode(
                Objects.requireNonNull(FrameKind.of(shortest)).frame(1, unknown)))
        .isInstanceOf(CorruptionError.class);
  }
}
