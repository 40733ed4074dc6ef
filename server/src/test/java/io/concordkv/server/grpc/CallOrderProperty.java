package io.concordkv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Clients and services act in any order. Each call ends once, and leaves no memory behind.
@Tag("heavy")
final class CallOrderProperty {
  private static final int SEEDS = 300;
  private static final int STEPS = 80;

  @Test
  void each_call_ends_once_and_frees_its_memory() {
    for (int seed = 0; seed < SEEDS; seed++) {
      try (var client = new WiredClient()) {
        var random = new Random(seed);
        for (int step = 0; step < STEPS; step++) {
          step(client, random);
        }
        assertThat(client.server.isOpen()).as("no error of a call ends its connection").isTrue();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
  }

  private static void step(WiredClient client, Random random) {
    int count = client.calls.size();
    if (count == 0 || random.nextInt(8) == 0) {
      var headers = WiredClient.headers(random.nextBoolean() ? "Unary" : "Stream");
      client.headers(
          2 * count + 1,
          random.nextInt(4) == 0 ? headers.add("grpc-timeout", "1M") : headers,
          random.nextInt(10) == 0);
      assertThat(client.calls).hasSize(count + 1);
      client.calls.getLast().call.sendHeaders(new Metadata());
      return;
    }
    int chosen = Math.max(0, count - 1 - random.nextInt(3));
    int stream = 2 * chosen + 1;
    var call = client.calls.get(chosen).call;
    var message = new byte[random.nextInt(random.nextBoolean() ? 10 : 150_000)];
    switch (random.nextInt(20)) {
      case 0 -> client.reset(stream);
      case 1 -> call.close(random.nextBoolean() ? Status.OK : Status.ABORTED, new Metadata());
      case 2 -> client.pass(Duration.ofSeconds(40));
      case 3 -> client.data(stream, Arrays.copyOf(WiredClient.framed(0, message), 7), false);
      case 4 -> client.reading = !client.reading;
      case 5, 6 -> client.window(stream, 1 + random.nextInt(200_000));
      case 7, 8, 9 -> call.request(1);
      case 10, 11 -> call.sendMessage(message);
      case 12, 13 -> client.calls.get(chosen).sendEvents(message);
      case 14, 15 -> client.server.runPendingTasks();
      default -> client.data(stream, WiredClient.framed(0, message), random.nextInt(5) == 0);
    }
  }
}
