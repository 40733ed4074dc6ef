package io.concordkv.plugins.oidc;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.SecurityContext;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/// The cache of the keys of a provider. Thread-safe.
///
/// A fetch has its own thread and outlasts its login. The caches of the library would let a login
/// with a known key wait for a silent provider.
final class CachedKeys implements JWKSource<SecurityContext> {
  private static final long FRESH_NANOS = TimeUnit.MINUTES.toNanos(5);

  /// Time for which fetched keys stay valid while the provider is down.
  private static final long OUTAGE_NANOS = TimeUnit.HOURS.toNanos(1);

  /// Time after the start of a fetch in which logins with a known key wait for it.
  private static final long WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(750);

  /// At most two fetches start in this time, however many tokens name unknown keys.
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private record Fetched(JWKSet keys, long nanos) {}

  private record Fetch(Future<JWKSet> result, long nanos, long previousNanos) {}

  private final Callable<JWKSet> provider;
  private final LongSupplier nanos;
  private volatile Fetched fetched;

  /// Guarded by this.
  private Fetch last;

  CachedKeys(Callable<JWKSet> provider, LongSupplier nanos) {
    this.provider = provider;
    this.nanos = nanos;
    long past = nanos.getAsLong() - OUTAGE_NANOS;
    fetched = new Fetched(new JWKSet(), past);
    last = new Fetch(CompletableFuture.completedFuture(fetched.keys), past, past);
  }

  @Override
  public List<JWK> get(JWKSelector selector, SecurityContext context) throws KeySourceException {
    var known = fetched;
    long now = nanos.getAsLong();
    List<JWK> usable = now - known.nanos < OUTAGE_NANOS ? selector.select(known.keys) : List.of();
    if (!usable.isEmpty() && now - known.nanos < FRESH_NANOS) {
      return usable;
    }
    var fetch = fetch(known, now);
    try {
      return selector.select(
          usable.isEmpty()
              ? fetch.result.get()
              : fetch.result.get(fetch.nanos + WAIT_NANOS - now, TimeUnit.NANOSECONDS));
    } catch (ExecutionException | TimeoutException e) {
      if (usable.isEmpty()) {
        throw new KeySourceException("cannot get the keys of the provider: " + e.getMessage(), e);
      }
      return usable;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new KeySourceException("the provider has not sent its keys", e);
    }
  }

  /// @param known what the caller has found in the cache. A fetch may have replaced it since
  private synchronized Fetch fetch(Fetched known, long now) {
    if (last.result.isDone() && fetched.equals(known) && now - last.previousNanos >= PAUSE_NANOS) {
      var task =
          new FutureTask<>(() -> {
            var keys = provider.call();
            fetched = new Fetched(keys, nanos.getAsLong());
            return keys;
          });
      Thread.ofPlatform().name("oidc-keys").daemon().start(task);
      last = new Fetch(task, now, last.nanos);
    }
    return last;
  }
}
