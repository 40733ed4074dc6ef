package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.bytes;
import static io.concordkv.client.ScriptedMember.putEvent;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.internal.scan.CursorText;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchPosition;
import io.concordkv.proto.v1.WatchRangeResponse;
import io.concordkv.proto.v1.WatchesResponse;
import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.Test;

/// A watch over two shards continues at its cursor on each new stream.
final class ShardWatchTest extends ScriptedClient {
  private static final Event EVENT = putEvent("k", "v", 6).getEvents(0);

  private static WatchPosition lower(long revision) {
    return WatchPosition.newBuilder().setTo(bytes("m")).setRevision(revision).build();
  }

  private static WatchPosition upper(long revision) {
    return WatchPosition.newBuilder().setFrom(bytes("m")).setRevision(revision).build();
  }

  private Watcher resume() {
    return client.watch().resume(PrefixRange.of("k"), CursorText.of(List.of(lower(5), upper(9))));
  }

  @Test
  void a_watch_resumes_after_its_last_event_and_reports_the_cursor_of_its_reader()
      throws Exception {
    try (var watcher = resume()) {
      var first = member.next(StoreGrpc.getWatchesMethod());
      assertThat(first.message().getRange().getCursorList()).containsExactly(lower(5), upper(9));
      first
          .call()
          .send(
              WatchesResponse.newBuilder()
                  .setId(first.message().getId())
                  .setRange(WatchRangeResponse.newBuilder().addEvents(EVENT).addCursor(lower(6)))
                  .build());
      first.call().fail(Status.UNAVAILABLE, "STOPPED");
      assertThat(member.next(StoreGrpc.getWatchesMethod()).message().getRange().getCursorList())
          .containsExactly(lower(6), upper(9));
      assertThat(watcher.cursor()).containsExactly(lower(5), upper(9));
      assertThat(watcher.next().getEventsList()).containsExactly(EVENT);
      assertThat(watcher.cursor()).containsExactly(lower(6), upper(9));
    }
  }

  @Test
  void an_unavailable_shard_interrupts_the_watch_and_a_foreign_cursor_ends_it() throws Exception {
    try (var watcher = resume()) {
      member.next(StoreGrpc.getWatchesMethod()).call().fail(Status.UNAVAILABLE, "NO_LEADER");
      var second = member.next(StoreGrpc.getWatchesMethod());
      assertThat(second.message().getRange().getCursorList()).containsExactly(lower(5), upper(9));
      assertThat(watcher.interruption()).isPresent();
      second.call().fail(Status.OUT_OF_RANGE, "FOREIGN_SNAPSHOT");
      assertThatThrownBy(watcher::next)
          .isInstanceOfSatisfying(
              ClientException.Compacted.class,
              ended -> assertThat(ended.errorName()).isEqualTo("FOREIGN_SNAPSHOT"));
    }
  }
}
