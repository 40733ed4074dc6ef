package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// A response completes the oldest open renewal of its lease, so that it never extends a lease by
/// too much. The end of a stream fails all its renewals, and the next renewal opens a new one.
@Timeout(120)
final class RenewalStreamProperty {
  private static final long PATIENCE_NANOS = 2_000_000_000L;

  private record Open(long id, long sentNanos, CompletableFuture<LeaseKeepAliveResponse> result) {}

  private final ScriptedMember member = new ScriptedMember();
  private final CallRouter calls = new CallRouter(member.options(), unchanged -> {});
  private final List<Open> open = new ArrayList<>();
  private final Set<String> cases = new HashSet<>();
  private final AtomicLong nowNanos = new AtomicLong();
  private ScriptedMember.@Nullable Call<LeaseKeepAliveResponse> stream;

  @AfterEach
  void close() {
    calls.close();
    member.close();
  }

  @Test
  void renewals_are_completed_as_in_a_list() throws Exception {
    var lease =
        new Lease(
            new LeaseClient(calls),
            (id, shared) -> new CompletableFuture<>(),
            1,
            3600,
            System.nanoTime());
    for (int seed : Seeds.upTo(6)) {
      var random = new SplittableRandom(seed);
      var renewals = new RenewalStream(calls, nowNanos::get);
      renewals.add(lease);
      for (int step = 0; step < 50; step++) {
        var current = stream;
        int action = random.nextInt(20);
        if (current == null || action < 10) {
          renew(renewals, random.nextInt(2));
        } else if (action < 16) {
          respond(current, random.nextInt(2), step);
        } else if (action < 19 || open.isEmpty()) {
          nowNanos.addAndGet(PATIENCE_NANOS / 2);
        } else {
          // Only an open renewal shows the test when the client has noticed the end.
          current.fail(random.nextBoolean() ? Status.OK : Status.UNAVAILABLE, "");
          expectEnd("closed");
        }
        assertThat(open).as("seed %d, step %d", seed, step).noneMatch(each -> each.result.isDone());
      }
      renewals.remove(lease);
      expectEnd("no lease");
      assertThat(renewals.renew(0)).isCompletedExceptionally();
    }
    assertThat(cases).contains("late", "unexpected", "closed", "no lease", "overtaken", "repeated");
  }

  private void renew(RenewalStream renewals, long id) throws Exception {
    var result = renewals.renew(id);
    var request = member.next(LeaseGrpc.getLeaseKeepAliveMethod());
    assertThat(request.message().getID()).isEqualTo(id);
    if (!open.isEmpty() && nowNanos.get() - open.get(0).sentNanos >= PATIENCE_NANOS) {
      assertThat(request.call()).isNotSameAs(stream);
      expectEnd("late");
    }
    assertThat(stream).isIn(null, request.call());
    stream = request.call();
    open.add(new Open(id, nowNanos.get(), result));
  }

  private void respond(ScriptedMember.Call<LeaseKeepAliveResponse> call, long id, long ttlSeconds)
      throws Exception {
    var response = LeaseKeepAliveResponse.newBuilder().setID(id).setTTL(ttlSeconds).build();
    call.send(response);
    var own = open.stream().filter(each -> each.id == id).toList();
    if (own.isEmpty()) {
      call.cancelled.get();
      expectEnd("unexpected");
      return;
    }
    assertThat(own.get(0).result.get()).isEqualTo(response);
    cases.add(own.size() > 1 ? "repeated" : open.get(0).id == id ? "in order" : "overtaken");
    open.remove(own.get(0));
  }

  private void expectEnd(String reason) {
    for (var each : open) {
      assertThatThrownBy(each.result::get).as(reason).isInstanceOf(ExecutionException.class);
      cases.add(reason);
    }
    open.clear();
    stream = null;
  }
}
