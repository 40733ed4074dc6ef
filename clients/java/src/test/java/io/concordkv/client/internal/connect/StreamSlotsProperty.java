package io.concordkv.client.internal.connect;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.Seeds;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Calls start first in, first out, never above the limit, and never after they have given up.
final class StreamSlotsProperty {
  /// Notes the listener of each open call.
  private static final class OpenCalls extends Channel {
    final List<Runnable> ends = new ArrayList<>();

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
      return new ClientCall<>() {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          ends.add(() -> listener.onClose(Status.OK, new Metadata()));
        }

        @Override
        public void request(int messages) {}

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {}

        @Override
        public void halfClose() {}

        @Override
        public void sendMessage(Q message) {}
      };
    }

    @Override
    public String authority() {
      return "member";
    }
  }

  @Test
  void waiting_calls_are_admitted_as_from_a_list() {
    int abandoned = 0;
    for (int seed : Seeds.upTo(100)) {
      var random = new SplittableRandom(seed);
      int limit = 1 + random.nextInt(3);
      var slots = new StreamSlots(limit);
      var channel = new OpenCalls();
      Runnable start =
          () ->
              slots
                  .interceptCall(KVGrpc.getPutMethod(), CallOptions.DEFAULT, channel)
                  .start(new ClientCall.Listener<>() {}, new Metadata());
      var started = new ArrayList<CompletableFuture<Boolean>>();
      var admitted = new ArrayList<CompletableFuture<Boolean>>();
      var waiting = new ArrayList<CompletableFuture<Boolean>>();
      int open = 0;
      for (int step = 0; step < 40; step++) {
        int action = random.nextInt(8);
        if (action == 0) {
          // A health check does not wait.
          start.run();
          open++;
        } else if (action == 1 && !waiting.isEmpty()) {
          waiting.remove(random.nextInt(waiting.size())).complete(false);
          abandoned++;
        } else if (action < 5 && open > 0) {
          channel.ends.remove(random.nextInt(open--)).run();
        } else {
          var turn = new CompletableFuture<Boolean>();
          var _ =
              turn.thenAccept(free -> {
                if (free) {
                  started.add(turn);
                  start.run();
                }
              });
          waiting.add(turn);
          slots.await(turn);
        }
        for (; open < limit && !waiting.isEmpty(); open++) {
          admitted.add(waiting.remove(0));
        }
        assertThat(List.of(started, slots.isFull(), slots.isOverdrawn()))
            .as("seed %d, step %d", seed, step)
            .isEqualTo(List.of(admitted, open >= limit, open > limit));
      }
    }
    assertThat(abandoned).isPositive();
  }
}
