package io.concordkv.client.internal.site;

import io.grpc.Metadata;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The newest primary that a client has seen. An older one has missed a failover, and its writes
/// would be lost. So would those of a rebuilt cluster, which has no generation. Any thread may call
/// it.
public final class PrimaryGenerations {
  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("concord-generation", Metadata.ASCII_STRING_MARSHALLER);

  private final AtomicLong newest = new AtomicLong();

  /// Whether the response to a health check comes from a cluster that knows it is not the primary.
  public static boolean isPassive(@Nullable Metadata headers) {
    return of(headers) == 0;
  }

  /// Notes the response to a health check, and returns whether it comes from an outdated primary.
  public boolean isOutdated(@Nullable Metadata headers) {
    long generation = of(headers);
    long seen = newest.accumulateAndGet(generation, Math::max);
    return seen > 0 && generation != 0 && generation < seen;
  }

  /// Negative: the cluster has never been a primary or a standby.
  private static long of(@Nullable Metadata headers) {
    var text = headers == null ? null : headers.get(HEADER);
    return text != null && text.matches("[0-9]{1,18}") ? Long.parseLong(text) : -1;
  }
}
