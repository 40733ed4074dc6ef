package io.concordkv.edge.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

final class OpenStreamsTest {
  private final List<Consumer<Boolean>> observers = new ArrayList<>();
  private final OpenStreams streams = new OpenStreams(new LeaderRule(observers::add));

  @Test
  void a_stream_that_requires_a_leader_is_refused_without_one() {
    leader(false);
    assertThat(opened(true).ends).containsExactly("etcdserver: no leader");
    assertThat(opened(false).ends).isEmpty();
  }

  @Test
  void streams_that_require_a_leader_end_after_three_timeouts_without_one() {
    leader(true);
    var wants = opened(true);
    var doesNot = opened(false);
    leader(false);
    streams.tick();
    streams.tick();
    assertThat(wants.ends).isEmpty();
    streams.tick();
    assertThat(wants.ends).containsExactly("etcdserver: no leader");
    assertThat(doesNot.ends).isEmpty();
  }

  @Test
  void a_new_leader_resets_the_count() {
    leader(true);
    var wants = opened(true);
    leader(false);
    streams.tick();
    streams.tick();
    leader(true);
    streams.tick();
    leader(false);
    streams.tick();
    streams.tick();
    assertThat(wants.ends).isEmpty();
  }

  @Test
  void stopping_ends_open_and_later_streams() {
    leader(true);
    var before = opened(false);
    var gone = opened(false);
    streams.remove(gone);
    streams.stop();
    var after = opened(false);
    assertThat(before.ends).containsExactly("etcdserver: server stopped");
    assertThat(after.ends).containsExactly("etcdserver: server stopped");
    assertThat(gone.ends).isEmpty();
  }

  @Test
  void after_a_move_the_successor_ends_the_streams_that_follow_it() {
    var next = new OpenStreams(new LeaderRule(observers::add));
    var local = opened(false);
    var following = new Stream(false);
    var closed = new Stream(false);
    for (var stream : List.of(following, closed)) {
      stream.followsMoves = true;
      streams.add(stream);
    }
    assertThat(streams.isStopped()).isFalse();

    streams.stopForMove(next);
    streams.remove(closed);

    assertThat(streams.isStopped()).isTrue();
    assertThat(local.ends).hasSize(1);
    assertThat(following.ends).isEmpty();
    assertThat(next.size()).isOne();
    next.stop();
    assertThat(following.ends).hasSize(1);
  }

  private void leader(boolean known) {
    observers.forEach(observer -> observer.accept(known));
  }

  private Stream opened(boolean needsLeader) {
    var stream = new Stream(needsLeader);
    streams.add(stream);
    return stream;
  }

  private static final class Stream implements OpenStreams.Stream {
    private final boolean needsLeader;
    private final List<String> ends = new ArrayList<>();

    private boolean followsMoves;

    Stream(boolean needsLeader) {
      this.needsLeader = needsLeader;
    }

    @Override
    public boolean needsLeader() {
      return needsLeader;
    }

    @Override
    public boolean followsMoves() {
      return followsMoves || OpenStreams.Stream.super.followsMoves();
    }

    @Override
    public void end(Status why) {
      ends.add(String.valueOf(why.getDescription()));
    }
  }
}
