package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.grpc.Status;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Replays `renewals.tsv` in virtual time. The client's own member gets no request.
final class LeaseRenewalsTest implements Lease.Environment {
  private record Timer(long nanos, int order, Runnable task, Future<?> handle) {}

  private final PriorityQueue<Timer> timers =
      new PriorityQueue<>(Comparator.comparingLong(Timer::nanos).thenComparingInt(Timer::order));
  private long nowNanos;
  private int scheduled;
  private long ttlSeconds;
  private String fate = "respond";
  private long delayNanos;
  private int sent;

  static Stream<String> scenarios() {
    var text = ContractTables.rows("renewals.tsv").collect(Collectors.joining("\n"));
    return Stream.of(text.split("\n(?=[^\t\n]+\n)"));
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void a_scenario_of_the_contract_holds(String scenario) {
    var rows = scenario.lines().skip(1).map(line -> List.of(line.split("\t", -1))).toList();
    try (var member = new TestMember();
        var calls = new CallRouter(ClientOptions.of(member.endpoint()), unchanged -> {})) {
      assertThat(rows.get(0).get(1)).isEqualTo("grant");
      advance(rows.get(0).get(0));
      ttlSeconds = Long.parseLong(rows.get(0).get(2));
      var lease = new Lease(new LeaseClient(calls), this, 1, ttlSeconds, 0);
      for (var row : rows.subList(1, rows.size())) {
        int sentAtLoss = lease.lost().isDone() ? sent : -1;
        advance(row.get(0));
        assertThat(sentAtLoss).as("no renewal follows the loss").isIn(-1, sent);
        replay(lease, row);
      }
    }
  }

  private void replay(Lease lease, List<String> row) {
    switch (row.get(1)) {
      case "respond", "fail", "reject", "drop", "expire" -> {
        fate = row.get(1);
        delayNanos = fate.equals("respond") ? nanos(row.get(2)) : 0;
      }
      case "held", "lost" -> {
        boolean held = row.get(1).equals("held");
        assertThat(List.of(lease.alive(), !lease.lost().isDone())).as("%s", row).containsOnly(held);
      }
      case "sent" -> {
        var bounds = row.get(2).split("\\.\\.", -1);
        assertThat(sent).isBetween(Integer.parseInt(bounds[0]), Integer.parseInt(bounds[1]));
      }
      default -> throw new AssertionError("unknown event " + row);
    }
  }

  private static long nanos(String millis) {
    return TimeUnit.MILLISECONDS.toNanos(Long.parseLong(millis));
  }

  private void advance(String millis) {
    while (!timers.isEmpty() && timers.element().nanos <= nanos(millis)) {
      var timer = timers.remove();
      nowNanos = timer.nanos;
      if (!timer.handle.isCancelled()) {
        timer.task.run();
      }
    }
    nowNanos = nanos(millis);
  }

  @Override
  public long nanoTime() {
    return nowNanos;
  }

  @Override
  public Future<?> after(long nanos, Runnable task) {
    var handle = new CompletableFuture<>();
    timers.add(new Timer(nowNanos + Math.max(0, nanos), scheduled++, task, handle));
    return handle;
  }

  @Override
  public CompletableFuture<LeaseKeepAliveResponse> renew(long id, boolean shared) {
    sent++;
    var result = new CompletableFuture<LeaseKeepAliveResponse>();
    var response = LeaseKeepAliveResponse.newBuilder().setID(id);
    Runnable end =
        switch (fate) {
          case "respond" -> () -> result.complete(response.setTTL(ttlSeconds).build());
          case "expire" -> () -> result.complete(response.build());
          case "fail" -> () -> result.completeExceptionally(rejection(Status.UNAVAILABLE));
          case "reject" -> () -> result.completeExceptionally(rejection(Status.PERMISSION_DENIED));
          default -> () -> {};
        };
    var _ = after(delayNanos, end);
    return result;
  }

  private static ClientException rejection(Status status) {
    return ClientException.Rejected.of(status, Endpoint.parse("member:2379"));
  }
}
