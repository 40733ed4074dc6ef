package io.concordkv.client.internal.site;

import io.grpc.Metadata;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keeps the calls of a client in its datacenter. Any thread may call it.
///
/// Members name their datacenter in the response to a health check. From the first such response
/// on, a client that makes calls checks all its members every 10 seconds. So it returns after a
/// failure.
public final class NearestSite<M> {
  /// The header of a health check with the name of the datacenter.
  public static final Metadata.Key<byte[]> HEADER =
      Metadata.Key.of("concord-datacenter-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final String wanted;
  private final Function<M, CompletableFuture<Boolean>> check;
  private final Function<M, Distance> distance;
  private final Consumer<M> prefer;
  private final AtomicLong dueNanos = new AtomicLong(System.nanoTime());
  private volatile String chosen;

  /// The place of a member.
  ///
  /// @param datacenter the member's datacenter, or an empty string if it is unknown
  /// @param nanos the shortest round trip so far
  public record Distance(String datacenter, long nanos) {
    public static final Distance UNKNOWN = new Distance("", Long.MAX_VALUE);

    /// This distance after a check with these headers.
    public Distance measured(@Nullable Metadata headers, long roundTripNanos) {
      var name = headers == null ? null : headers.get(HEADER);
      return name == null || PrimaryGenerations.isPassive(headers)
          ? UNKNOWN
          : new Distance(new String(name, StandardCharsets.UTF_8), Math.min(nanos, roundTripNanos));
    }
  }

  /// @param wanted the datacenter of the client, or an empty string for that with the shortest
  ///   round trip
  /// @param check updates the distance of a member, and tells whether it serves
  /// @param prefer lets further calls start at a member
  public NearestSite(
      String wanted,
      Function<M, CompletableFuture<Boolean>> check,
      Function<M, Distance> distance,
      Consumer<M> prefer) {
    this.wanted = wanted;
    this.check = check;
    this.distance = distance;
    this.prefer = prefer;
    chosen = wanted;
  }

  public boolean isNear(M member) {
    return !chosen.isEmpty() && distance.apply(member).datacenter().equals(chosen);
  }

  /// Returns `members` with the near ones behind the first, and starts the checks if they are due.
  public List<M> order(List<M> members) {
    var first = members.getFirst();
    if (members.size() == 1 || (chosen.isEmpty() && distance.apply(first).datacenter().isEmpty())) {
      return members;
    }
    long due = dueNanos.get();
    long now = System.nanoTime();
    if (now - due >= 0 && dueNanos.compareAndSet(due, now + PERIOD_NANOS)) {
      survey(members);
    }
    var near = members.stream().filter(member -> member.equals(first) || isNear(member));
    return Stream.concat(near, members.stream()).distinct().toList();
  }

  @SuppressWarnings("FutureReturnValueIgnored") // A check never fails.
  private void survey(List<M> members) {
    // The first check may have to connect, so only the second one measures the link.
    var checks =
        members.stream()
            .map(member ->
                check
                    .apply(member)
                    .thenCompose(serves ->
                        serves ? check.apply(member) : CompletableFuture.completedFuture(false)))
            .toList();
    CompletableFuture.allOf(checks.toArray(CompletableFuture<?>[]::new))
        .thenRun(() ->
            choose(
                IntStream.range(0, members.size())
                    .filter(i -> checks.get(i).join())
                    .mapToObj(members::get)
                    .toList()));
  }

  private void choose(List<M> serving) {
    chosen =
        serving.stream()
            .map(distance)
            .min(
                Comparator.comparing(
                        (Distance each) -> wanted.isEmpty() || !each.datacenter().equals(wanted))
                    .thenComparingLong(Distance::nanos))
            .map(Distance::datacenter)
            .orElse(chosen);
    serving.stream().filter(this::isNear).findFirst().ifPresent(prefer);
  }
}
