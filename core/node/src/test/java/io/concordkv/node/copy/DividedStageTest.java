package io.concordkv.node.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.wiring.Completion;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A large request arrives whole or not at all, and leaves no memory behind.
final class DividedStageTest {
  private static final int PART_BYTES = 496 << 10;

  private final Simulation simulation = new Simulation(1);
  private final SimEnv env = simulation.env("member");
  private final List<Bytes> staged = new ArrayList<>();
  private final List<Bytes> parts = new ArrayList<>();
  private final List<ErrorCode> errors = new ArrayList<>();
  private final Completion<Bytes> reply = Completion.of(_ -> {}, error -> errors.add(error.code()));
  private final DividedStage member =
      new DividedStage(
          env,
          (in, _) -> {
            var whole = in.rest();
            return () -> staged.add(whole);
          });
  private final long freeBytes;

  DividedStageTest() {
    env.limitMemory(1L << 30);
    freeBytes = env.memory().freeBytes(MemoryUse.REQUESTS);
  }

  /// Returns a new request, after adding its parts to [#parts].
  private Bytes divide(int bytes) {
    var request = Bytes.wrap(env.entropy(bytes));
    DividedStage.dividing(
            (_, part, sent) -> {
              parts.add(part);
              sent.done(Bytes.EMPTY);
            })
        .send(ClusterCall.STAGE, request, reply);
    return request;
  }

  private void deliver(Bytes part) {
    CallPayloads.attempt(reply, () -> member.read(new ByteReader(part), reply).run());
  }

  private void deliver(String numbers) {
    numbers.chars().forEach(digit -> deliver(parts.get(digit - '0')));
  }

  @AfterEach
  void checkMemory() {
    simulation.runFor(ClusterCall.STAGE_PART.timeout());
    assertThat(env.memory().freeBytes(MemoryUse.REQUESTS)).isEqualTo(freeBytes);
  }

  @ParameterizedTest
  @ValueSource(ints = {2 * PART_BYTES - 1, 2 * PART_BYTES, 2 * PART_BYTES + 1})
  void the_parts_give_the_request(int bytes) {
    var request = divide(bytes);
    parts.forEach(this::deliver);
    assertThat(staged).containsExactly(request);
    assertThat(errors).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"12, 0, 2", "02, 0, 1", "0112, 0, 2", "01012, 1, 0", "02012, 1, 1", "0122, 1, 1"})
  void a_lost_or_repeated_part_needs_a_new_start(String order, int requests, int failures) {
    var request = divide(3 * PART_BYTES);
    deliver(order);
    assertThat(staged).isEqualTo(Collections.nCopies(requests, request));
    assertThat(errors).isEqualTo(Collections.nCopies(failures, ErrorCode.TIMEOUT));
  }

  @Test
  void the_parts_of_two_requests_of_one_size_do_not_mix() {
    var first = divide(2 * PART_BYTES);
    var second = divide(2 * PART_BYTES);
    deliver("0231");
    assertThat(staged).containsExactly(second, first);
  }

  @Test
  void incomplete_requests_are_limited_until_they_expire() {
    for (int id = 0; id <= 32; id++) {
      deliver(new ByteWriter().bytes(Bytes.of("" + id)).u32(2).u32(0).u8(0).finish());
    }
    assertThat(errors).hasSize(1);
    checkMemory();
    var request = divide(2 * PART_BYTES);
    deliver("01");
    assertThat(staged).containsExactly(request);
  }

  @ParameterizedTest
  @CsvSource({"1, -1", "1, 1", "2147483647, 0"})
  void a_part_outside_its_request_is_invalid(int total, int from) {
    deliver(new ByteWriter().bytes(Bytes.EMPTY).u32(total).u32(from).u8(0).finish());
    assertThat(errors).containsExactly(ErrorCode.BAD_JOURNAL_CALL);
  }
}
