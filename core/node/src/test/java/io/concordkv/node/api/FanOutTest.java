package io.concordkv.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class FanOutTest {
  private static final List<Integer> ITEMS = IntStream.range(0, 40).boxed().toList();

  private final ConcordException error = new ConcordException(ErrorCode.TIMEOUT, "late");
  private final ArrayDeque<Completion<Integer>> running = new ArrayDeque<>();
  private final List<Object> replies = new ArrayList<>();

  private void finish() {
    while (!running.isEmpty()) {
      running.remove().done(1);
    }
  }

  @Test
  void fail_fast_starts_all_calls_and_reports_only_the_first_failure() {
    FanOut.<Integer, Integer>failFast(
        ITEMS, (_, call) -> running.add(call), () -> replies.add("done"), replies::add);
    assertThat(running).hasSize(40);
    running.remove().failed(error);
    assertThat(replies).containsExactly(error);
    running.remove().failed(error);
    finish();
    assertThat(replies).containsExactly(error);
  }

  @Test
  void immediate_results_and_no_items_give_one_reply() {
    for (var items : List.of(ITEMS, List.<Integer>of())) {
      FanOut.<Integer, Integer>failFast(
          items, (item, call) -> call.done(item), () -> replies.add(items.size()), replies::add);
    }
    assertThat(replies).containsExactly(40, 0);
  }

  @Test
  void all_limits_the_running_calls_and_fails_after_the_last_one() {
    FanOut.<Integer, Integer>all(
        ITEMS, (_, call) -> running.add(call), Completion.of(replies::add, replies::add));
    assertThat(running).hasSize(32);
    running.remove().failed(error);
    assertThat(replies).isEmpty();
    finish();
    assertThat(replies).containsExactly(error);
  }

  @Test
  void some_leaves_out_failed_calls() {
    FanOut.<Integer, Integer>some(
        List.of(7, 8), (_, call) -> running.add(call), Completion.of(replies::add, replies::add));
    running.remove().failed(error);
    finish();
    assertThat(replies).containsExactly(Map.of(8, 1));
  }
}
