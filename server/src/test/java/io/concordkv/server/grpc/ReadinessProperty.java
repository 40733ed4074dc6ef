package io.concordkv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import io.grpc.Metadata;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Services that send only while their call is ready, to a client that reads in small steps. All
/// sizes are small, so the unsent bytes often equal the threshold.
class ReadinessProperty {
  private static final int MESSAGES = 60;

  /// The initial window of HTTP/2.
  private static final int WINDOW_BYTES = 65_535;

  /// Sends its responses as a watch does: until the call is not ready, and again at `onReady`.
  private static final class Sender {
    final Gen gen;
    final int stream;
    final WiredClient.Served served;
    int left;
    long sentBytes;

    Sender(Gen gen, WiredClient client, int stream) {
      this.gen = gen;
      this.stream = stream;
      served = client.start(stream, WiredClient.headers("Stream"), 1);
      served.call.setOnReadyThreshold(gen.between(1, 24));
      served.call.sendHeaders(new Metadata());
      served.whenReady = this::send;
    }

    void send() {
      for (; left > 0 && served.call.isReady(); left--) {
        send(gen.below(4));
      }
    }

    void send(int bytes) {
      served.call.sendMessage(new byte[bytes]);
      sentBytes += RequestReader.PREFIX_BYTES + bytes;
    }
  }

  @Test
  @Tag("scaled")
  void a_service_that_waits_for_readiness_is_told_and_all_its_answers_arrive() {
    Gen.check(Repetitions.seeds(20, 200), ReadinessProperty::run);
  }

  private static void run(Gen gen) {
    try (var client = new WiredClient()) {
      var senders = List.of(new Sender(gen, client, 1), new Sender(gen, client, 3));
      senders.getFirst().send(WINDOW_BYTES - gen.below(40));
      for (int i = 0; i < MESSAGES; i++) {
        var sender = gen.oneOf(senders);
        // A service with a backlog continues only at `onReady`.
        if (sender.left++ == 0) {
          sender.send();
        }
        if (gen.oneIn(3)) {
          client.window(gen.oneOf(senders).stream, gen.between(1, 20));
          var _ = client.frames();
          assertThat(senders)
              .as("no ready call has a waiting service")
              .noneMatch(each -> each.left > 0 && each.served.call.isReady());
        }
      }
      for (int i = 0; i < MESSAGES; i++) {
        senders.forEach(each -> client.window(each.stream, 100));
        var _ = client.frames();
      }
      assertThat(senders).allMatch(each -> each.left == 0);
      assertThat((long) client.data.size())
          .isEqualTo(senders.stream().mapToLong(each -> each.sentBytes).sum());
    }
  }
}
