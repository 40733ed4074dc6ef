package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.deleteEvent;
import static io.concordkv.client.ScriptedMember.failing;
import static io.concordkv.client.ScriptedMember.inBackground;
import static io.concordkv.client.ScriptedMember.page;
import static io.concordkv.client.ScriptedMember.pair;
import static io.concordkv.client.ScriptedMember.putEvent;
import static io.concordkv.client.ScriptedMember.responding;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A local copy has the pairs of its range, or reports that it is stale.
final class LocalCopyTest extends ScriptedClient {
  private static final MethodDescriptor<RangeRequest, RangeResponse> RANGE =
      KVGrpc.getRangeMethod();

  private record State(List<KeyValue> pairs, boolean stale) {}

  private record Opened(
      LocalCopy copy, ScriptedMember.Call<WatchResponse> stream, BlockingQueue<State> states) {}

  /// Registers the watch at revision 5. A listener notes each state of the copy.
  private Opened open(long maxBytes) throws Exception {
    var opening = inBackground(() -> client.watch().copy(PrefixRange.of(""), maxBytes));
    var stream = member.registerWatch(0, 5);
    var copy = opening.get();
    var states = new LinkedBlockingQueue<State>();
    copy.onChange(() -> states.add(new State(copy.pairs(), copy.stale())));
    return new Opened(copy, stream, states);
  }

  @Test
  void random_events_change_the_copy_as_they_change_a_map() throws Exception {
    member.on(RANGE, responding(page(5)));
    for (int seed = 1; seed <= 5; seed++) {
      var random = new SplittableRandom(seed);
      var model = new TreeMap<String, KeyValue>();
      // The limit is the size of three keys with the longest value.
      var opened = open(9);
      long revision = 5;
      for (int step = 0; step < 40; step++) {
        var message = WatchResponse.newBuilder();
        for (int events = 1 + random.nextInt(3); events > 0; events--) {
          var key = List.of("a", "b", "c").get(random.nextInt(3));
          var value = "v".repeat(random.nextInt(3));
          revision++;
          if (model.containsKey(key) && random.nextInt(3) == 0) {
            message.mergeFrom(deleteEvent(key, revision));
            model.remove(key);
          } else {
            message.mergeFrom(putEvent(key, value, revision));
            model.put(key, pair(key, value, revision));
          }
        }
        opened.stream.send(message.build());
        assertThat(opened.states.take())
            .as("seed %d, step %d", seed, step)
            .isEqualTo(new State(List.copyOf(model.values()), false));
        assertThat(opened.copy.get("a")).isEqualTo(Optional.ofNullable(model.get("a")));
      }
      opened.copy.close();
      assertThat(opened.copy.stale()).isTrue();
    }
  }

  @Test
  void events_up_to_the_revision_of_the_scan_are_ignored() throws Exception {
    member.on(RANGE, responding(page(7)));
    var opened = open(100);
    opened.stream.send(putEvent("a", "deleted before the scan", 6));
    opened.stream.send(deleteEvent("a", 7));
    opened.stream.send(putEvent("b", "new", 8));
    assertThat(opened.states.take()).isEqualTo(new State(List.of(pair("b", "new", 8)), false));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_copy_is_stale_until_it_has_reloaded_after_a_compaction_or_an_overflow(boolean compacted)
      throws Exception {
    var old = pair("a", "1", 5);
    var reloaded = pair("c", "345", 9);
    member.on(
        RANGE,
        responding(page(5, old)),
        failing(Status.RESOURCE_EXHAUSTED, "TOO_MANY_REQUESTS"),
        responding(page(9, reloaded)));
    var opened = open(4);
    opened.stream.send(compacted ? ScriptedMember.compacted(8) : putEvent("b", "23", 6));
    assertThat(opened.states.take()).isEqualTo(new State(List.of(old), true));
    // The watch of a failed load must end.
    member.registerWatch(0, 9).cancelled.get();
    assertThat(opened.copy.getText("a")).contains("1");
    assertThat(opened.copy.stale()).isTrue();
    member.registerWatch(0, 9);
    assertThat(opened.states.take()).isEqualTo(new State(List.of(reloaded), false));
  }

  @Test
  void a_copy_gets_events_but_stays_stale_while_its_member_has_no_leader() throws Exception {
    member.on(RANGE, responding(page(5)));
    var opened = open(100);
    member.server.withoutLeader();
    opened.stream.fail(Status.UNAVAILABLE, "NO_LEADER");
    assertThat(opened.states.take()).isEqualTo(new State(List.of(), true));
    member.registerWatch(6, 6).send(putEvent("a", "1", 6));
    assertThat(opened.states.take()).isEqualTo(new State(List.of(pair("a", "1", 6)), true));
  }

  /// A restore can lower the revision of a keyspace.
  @Test
  void a_copy_gets_events_after_a_reload_at_a_lower_revision() throws Exception {
    member.on(RANGE, responding(page(9)), responding(page(2)));
    var opened = open(100);
    opened.stream.send(ScriptedMember.compacted(8));
    assertThat(opened.states.take()).isEqualTo(new State(List.of(), true));
    var stream = member.registerWatch(0, 2);
    assertThat(opened.states.take()).isEqualTo(new State(List.of(), false));

    stream.send(putEvent("a", "1", 3));
    stream.send(putEvent("b", "2", 10));

    assertThat(opened.states.take()).isEqualTo(new State(List.of(pair("a", "1", 3)), false));
  }
}
