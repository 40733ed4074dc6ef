package io.concordkv.client.internal.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class SharedWatchesTest {
  private final List<Stream> streams = new ArrayList<>();
  private final SharedWatches watches =
      new SharedWatches(
          this,
          new SharedWatches.Calls() {
            @Override
            @SuppressWarnings("unchecked")
            public <Q, A> ClientCall<Q, A> create(MethodDescriptor<Q, A> method, String token) {
              var stream = new Stream();
              streams.add(stream);
              return (ClientCall<Q, A>) stream;
            }
          });

  private static final class Stream extends ClientCall<WatchRequest, WatchResponse> {
    final List<WatchRequest> requests = new ArrayList<>();
    Listener<WatchResponse> member = new Listener<>() {};
    boolean cancelled;

    @Override
    public void start(Listener<WatchResponse> listener, Metadata headers) {
      member = listener;
    }

    @Override
    public void request(int count) {}

    @Override
    public void cancel(@Nullable String reason, @Nullable Throwable cause) {
      cancelled = true;
    }

    @Override
    public void halfClose() {}

    @Override
    public void sendMessage(WatchRequest request) {
      requests.add(request);
    }

    void confirm(long id) {
      member.onMessage(WatchResponse.newBuilder().setWatchId(id).setCreated(true).build());
    }

    List<Long> withdrawn() {
      return requests.stream()
          .filter(WatchRequest::hasCancelRequest)
          .map(each -> each.getCancelRequest().getWatchId())
          .toList();
    }
  }

  private WatchConnection watch(String token, List<WatchConnection.Arrival> arrivals) {
    return watches.watch(WatchCreateRequest.getDefaultInstance(), false, token, arrivals::add);
  }

  private static boolean resumes(List<WatchConnection.Arrival> arrivals) {
    return arrivals.get(arrivals.size() - 1) instanceof WatchConnection.Ended end
        && SharedWatches.isResumption(end.status().getStatus());
  }

  @Test
  void a_watch_that_is_closed_before_its_confirmation_ends_at_the_member() {
    var kept = new ArrayList<WatchConnection.Arrival>();
    var early = watch("", new ArrayList<>());
    var late = watch("", kept);
    early.cancel("closed");
    var stream = streams.get(0);
    stream.confirm(0);
    stream.confirm(1);
    assertThat(stream.withdrawn()).containsExactly(0L);
    assertThat(kept).hasSize(1);

    late.cancel("closed");
    assertThat(stream.cancelled).isTrue();
  }

  @Test
  void a_new_login_leaves_other_watches_on_their_stream() {
    var older = new ArrayList<WatchConnection.Arrival>();
    var first = watch("first", older);
    watch("second", new ArrayList<>());
    watch("second", new ArrayList<>());
    assertThat(streams).extracting(each -> each.cancelled).containsExactly(false, false);
    assertThat(older).isEmpty();

    first.cancel("closed");
    assertThat(streams).extracting(each -> each.cancelled).containsExactly(true, false);
    assertThat(watches.streams).hasSize(1);
  }

  @Test
  void beyond_the_limit_of_streams_the_watches_of_the_smallest_resume() {
    var alone = new ArrayList<WatchConnection.Arrival>();
    for (int i = 0; i < SharedWatches.MAX_STREAMS; i++) {
      watch("token " + i, i == 3 ? alone : new ArrayList<>());
      if (i != 3) {
        watch("token " + i, new ArrayList<>());
      }
    }
    watch("latest", new ArrayList<>());

    assertThat(streams).filteredOn(each -> each.cancelled).containsExactly(streams.get(3));
    assertThat(resumes(alone)).isTrue();
  }
}
