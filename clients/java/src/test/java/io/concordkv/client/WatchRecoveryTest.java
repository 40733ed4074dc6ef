package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.failing;
import static io.concordkv.client.ScriptedMember.inBackground;
import static io.concordkv.client.ScriptedMember.page;
import static io.concordkv.client.ScriptedMember.putEvent;
import static io.concordkv.client.ScriptedMember.responding;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.history.HistoryGuard;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// A watch that reconnects to a lagging member continues, and one that meets another history ends.
final class WatchRecoveryTest extends ScriptedClient {
  private static final MethodDescriptor<RangeRequest, RangeResponse> RANGE =
      KVGrpc.getRangeMethod();

  /// Delivers revision 8 of the history "first", and ends the stream.
  private Watcher interruptedWatch(ConcordClient used) throws InterruptedException {
    member.history = "first";
    var watcher = used.watch().key("k", 8);
    var stream = member.registerWatch(8, 7);
    stream.send(putEvent("k", "8", 8));
    assertThat(watcher.next()).isEqualTo(putEvent("k", "8", 8));
    stream.fail(Status.UNAVAILABLE, "STOPPED");
    return watcher;
  }

  private static void assertOtherHistory(Watcher watcher) {
    assertThatThrownBy(watcher::next)
        .isInstanceOf(ClientException.Compacted.class)
        .hasMessageContaining("another history");
  }

  @ParameterizedTest
  @CsvSource({"second, 20", "first, 7"})
  void a_watch_gets_no_event_after_a_restore(String history, long revision) throws Exception {
    member.on(RANGE, responding(page(revision)));
    try (var watcher = interruptedWatch(client)) {
      member.history = history;
      member.registerWatch(9, revision).send(putEvent("k", "foreign", 9));
      assertOtherHistory(watcher);
      assertThat(watcher.cursorText()).isEqualTo("8@first");
      assertThat(member.received(RANGE)).map(RangeRequest::getSerializable).containsExactly(false);
    }
  }

  @Test
  void a_watch_continues_at_its_position_after_a_lagging_member() throws Exception {
    member.on(RANGE, responding(page(8)));
    try (var watcher = interruptedWatch(client)) {
      member.registerWatch(9, 7);
      member.registerWatch(9, 8).send(putEvent("k", "9", 9));
      assertThat(watcher.next()).isEqualTo(putEvent("k", "9", 9));
    }
  }

  @Test
  void a_failed_comparison_decides_nothing() throws Exception {
    member.on(RANGE, failing(Status.UNAVAILABLE, "TIMEOUT"), responding(page(20)));
    try (var watcher = interruptedWatch(client)) {
      member.history = "second";
      member.registerWatch(9, 20).send(putEvent("k", "foreign", 9));
      member.registerWatch(9, 20).send(putEvent("k", "foreign", 9));
      assertOtherHistory(watcher);
      assertThat(member.received(RANGE)).hasSize(2);
    }
  }

  @Test
  void a_stored_cursor_continues_with_the_next_revision() throws Exception {
    var resuming = inBackground(() -> client.watch().resume(PrefixRange.of("k"), " 8\n"));
    member.registerWatch(9, 8).send(putEvent("k", "9", 9));
    try (var watcher = resuming.get()) {
      assertThat(watcher.cursorText()).isEqualTo("8");
      assertThat(watcher.next()).isEqualTo(putEvent("k", "9", 9));
      assertThat(watcher.cursorText()).isEqualTo("9");
    }
  }

  @Test
  void a_stored_cursor_beyond_the_latest_revision_is_of_another_history() throws Exception {
    member.on(RANGE, responding(page(7)));
    var resuming = inBackground(() -> client.watch().resume(PrefixRange.of("k"), "8"));
    member.registerWatch(9, 7).send(putEvent("k", "foreign", 9));
    try (var watcher = resuming.get()) {
      assertOtherHistory(watcher);
    }
  }

  @Test
  void an_unregistered_watch_has_no_cursor_to_store() {
    var request = WatchCreateRequest.getDefaultInstance();
    try (var calls = new CallRouter(member.options(), unchanged -> {});
        var watcher = new Watcher(calls, request, List.of(), null)) {
      assertThatIllegalStateException().isThrownBy(watcher::cursorText);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_history_guard_lets_a_read_decide_after_a_watch_has_met_another_history(boolean restored)
      throws Exception {
    member.on(RANGE, failing(Status.RESOURCE_EXHAUSTED, "TOO_MANY_REQUESTS"), responding(page(20)));
    var guard = new HistoryGuard();
    try (var guarded = guard.open(member.options());
        var watcher = interruptedWatch(guarded)) {
      member.history = "second";
      member.registerWatch(9, 20).cancelled.get();
      assertThat(guard.changed()).isFalse();
      member.history = restored ? "second" : "first";
      Runnable read = () -> guarded.kv().get("k");
      assertThat(guard.changed(read)).as("the read has failed").isFalse();
      assertThat(guard.changed(read)).isEqualTo(restored);
      assertThat(guard.changed(read)).isEqualTo(restored);
      assertThat(member.received(RANGE)).hasSize(2);
      assertThat(guard.history()).isEqualTo("first");
      assertThat(watcher.cursorText()).isEqualTo("8@first");
    }
  }
}
