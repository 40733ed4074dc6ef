package io.concordkv.bench.shadow;

import io.concordkv.client.ConcordClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// The times at which a watch of one store delivers a range of revisions.
final class RevisionArrivals {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final CompletableFuture<long[]> nanos;

  /// Returns when the watch is registered. The next `count` revisions must be puts of [PacedPuts].
  RevisionArrivals(ConcordClient store, int count) {
    var watch = store.watch().prefix("load/");
    long first = watch.revision();
    nanos =
        CompletableFuture.supplyAsync(
            () -> {
              var times = new long[count];
              try (watch) {
                for (int seen = 0; seen < count; ) {
                  var message = watch.poll(PATIENCE);
                  long now = System.nanoTime();
                  if (message == null) {
                    throw new IllegalStateException("revision " + (first + seen) + " is missing");
                  }
                  for (var event : message.getEventsList()) {
                    if (event.getKv().getModRevision() != first + seen) {
                      throw new IllegalStateException(
                          "not revision " + (first + seen) + ": " + event);
                    }
                    times[seen++] = now;
                  }
                }
              } catch (InterruptedException e) {
                throw new IllegalStateException(e);
              }
              return times;
            },
            task -> Thread.ofPlatform().daemon().start(task));
  }

  /// Waits for all revisions.
  long[] nanos() {
    return nanos.join();
  }
}
