package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.KvClient;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// The first requests of a new cluster arrive faster than its nodes, whose code is not compiled
/// yet, can respond to them. The members must still hear each other in time.
final class ColdLoadIT {
  private static final int REQUESTS = 20_000;
  private static final int CONCURRENT = 1000;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private final Semaphore free = new Semaphore(CONCURRENT);
  private final ConcurrentLinkedQueue<Throwable> failures = new ConcurrentLinkedQueue<>();

  @Tag("long")
  @Test
  void no_request_of_the_first_seconds_fails() throws Exception {
    try (var cluster = TestCluster.start("cold-load", 3);
        var client = cluster.client(LIMIT)) {
      var kv = client.kv();
      for (int i = 0; i < REQUESTS; i++) {
        assertThat(free.tryAcquire(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        var _ =
            call(kv, i)
                .whenComplete((_, failure) -> {
                  if (failure != null) {
                    failures.add(failure);
                  }
                  free.release();
                });
      }
      assertThat(free.tryAcquire(CONCURRENT, LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(failures).isEmpty();
    }
  }

  private static CompletableFuture<?> call(KvClient kv, int number) {
    var key = ByteString.copyFromUtf8("cold/" + number / 2 % 10);
    return number % 2 == 0
        ? kv.putAsync(PutRequest.newBuilder().setKey(key).setValue(key).build())
        : kv.rangeAsync(RangeRequest.newBuilder().setKey(key).build());
  }
}
