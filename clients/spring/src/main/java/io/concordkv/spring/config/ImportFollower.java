package io.concordkv.spring.config;

import io.concordkv.client.ConcordClient;
import io.concordkv.client.LocalCopy;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The local copy of one import, with a client of its own. Only [#staleness] is thread-safe.
final class ImportFollower implements AutoCloseable {
  private final String prefix;
  private final ConcordClient client;
  private final Runnable listener;
  private volatile @Nullable LocalCopy copy;
  private volatile @Nullable RuntimeException openingFailure;

  ImportFollower(ImportedPrefix origin, Runnable listener) {
    this.prefix = origin.prefix;
    this.client = origin.connector.open(List.of());
    this.listener = listener;
  }

  /// Returns the present pairs, or nothing while the copy is stale. The first call opens the copy.
  Optional<List<KeyValue>> pairs() {
    var open = copy;
    if (open == null) {
      try {
        open = client.watch().copy(prefix);
      } catch (RuntimeException e) {
        openingFailure = e;
        throw e;
      }
      open.onChange(listener);
      copy = open;
    }
    return open.stale() ? Optional.empty() : Optional.of(open.pairs());
  }

  Optional<RuntimeException> staleness() {
    var open = copy;
    return open == null ? Optional.ofNullable(openingFailure) : open.staleness();
  }

  @Override
  public void close() {
    var open = copy;
    if (open != null) {
      open.close();
    }
    client.close();
  }
}
