package io.concordkv.spring.cache;

import com.google.protobuf.ByteString;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.spring.cache.ConcordCacheAutoConfiguration.CacheProperties;
import io.concordkv.spring.support.KeyNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.support.SimpleValueWrapper;

/// A cache without a local copy: each read sees all earlier writes and evictions of all instances.
final class ConcordCache implements Cache {
  private static final Log LOG = LogFactory.getLog(ConcordCache.class);

  private final ConcordClient client;
  private final String name;
  private final String prefix;
  private final ConcordCacheCodec codec;
  private final SharedExpiry expiry;

  /// The running loaders of this process, by the keys of their entries.
  private final Map<ByteString, CompletableFuture<ValueWrapper>> loading =
      new ConcurrentHashMap<>();

  ConcordCache(
      ConcordClient client,
      CacheProperties properties,
      String name,
      ConcordCacheCodec codec,
      Duration timeToLive) {
    this.client = client;
    this.name = name;
    this.prefix = KeyNames.folder(properties.prefix()) + KeyNames.escape(name) + "/";
    this.codec = codec;
    this.expiry = new SharedExpiry(client, timeToLive);
  }

  @Override
  public String getName() {
    return name;
  }

  @Override
  public Object getNativeCache() {
    return client;
  }

  @Override
  public @Nullable ValueWrapper get(Object key) {
    return client.kv().get(stored(key)).map(this::decode).orElse(null);
  }

  /// An unreadable value, such as one of another version of the application, is a miss.
  private @Nullable ValueWrapper decode(KeyValue pair) {
    var entry = StoredEntry.parse(pair.getValue());
    if (entry == null || !entry.header().format().equals(codec.format())) {
      return null;
    }
    try {
      return new SimpleValueWrapper(
          entry.header().isNull() ? null : codec.decode(entry.value().toByteArray()));
    } catch (IOException | RuntimeException e) {
      LOG.warn("the key " + pair.getKey().toStringUtf8() + " is a miss: " + e);
      return null;
    }
  }

  private @Nullable ByteString encode(@Nullable Object value) {
    if (value == null) {
      return null;
    }
    try {
      return ByteString.copyFrom(codec.encode(value));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot cache a value of " + value.getClass() + ": " + e, e);
    }
  }

  /// Writes an entry if the conditions hold.
  private boolean write(Object key, @Nullable ByteString value, Supplier<KvBatch> conditions) {
    var place = stored(key);
    var entry = StoredEntry.of(codec.format(), value).bytes();
    return expiry.with(
        lease -> client.kv().txn(conditions.get().put(place, entry, lease)).getSucceeded());
  }

  @Override
  @SuppressWarnings("unchecked") // without a type, the caller accepts any
  public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
    var found = get(key);
    var value = found == null ? null : found.get();
    if (value != null && type != null && !type.isInstance(value)) {
      throw new IllegalStateException("the cached value of " + key + " is not a " + type.getName());
    }
    return (T) value;
  }

  @Override
  @SuppressWarnings("unchecked") // the loaders of a key have one type
  public <T> @Nullable T get(Object key, Callable<T> loader) {
    var found = get(key);
    if (found != null) {
      return (T) found.get();
    }
    var own = new CompletableFuture<ValueWrapper>();
    var place = stored(key);
    var other = loading.putIfAbsent(place, own);
    try {
      return (T)
          (other != null ? other : own.completeAsync(() -> load(key, loader), Runnable::run))
              .join()
              .get();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    } finally {
      loading.remove(place, own);
    }
  }

  private ValueWrapper load(Object key, Callable<?> loader) {
    var found = get(key); // another loader may just have ended
    if (found != null) {
      return found;
    }
    Object value;
    try {
      value = loader.call();
    } catch (Exception e) {
      throw new ValueRetrievalException(key, loader, e);
    }
    put(key, value);
    return new SimpleValueWrapper(value);
  }

  @Override
  public CompletableFuture<?> retrieve(Object key) {
    return CompletableFuture.supplyAsync(() -> get(key), ClientThreads::execute);
  }

  @Override
  public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return get(key, () -> loader.get().join());
          } catch (ValueRetrievalException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
          }
        },
        ClientThreads::execute);
  }

  @Override
  public void put(Object key, @Nullable Object value) {
    write(key, encode(value), KvBatch::new);
  }

  @Override
  public @Nullable ValueWrapper putIfAbsent(Object key, @Nullable Object value) {
    var bytes = encode(value);
    var place = stored(key);
    while (true) {
      var pair = client.kv().get(place);
      var found = pair.map(this::decode).orElse(null);
      long revision = pair.map(KeyValue::getModRevision).orElse(0L);
      if (found != null || write(key, bytes, () -> new KvBatch().ifRevision(place, revision))) {
        return found;
      }
    }
  }

  @Override
  public void evict(Object key) {
    evictIfPresent(key);
  }

  @Override
  public boolean evictIfPresent(Object key) {
    return client.kv().delete(stored(key)).getDeleted() > 0;
  }

  @Override
  public void clear() {
    invalidate();
  }

  @Override
  public boolean invalidate() {
    return client.kv().deletePrefix(prefix).getDeleted() > 0;
  }

  private ByteString stored(Object key) {
    return ByteString.copyFromUtf8(prefix + "#" + KeyDigest.of(key));
  }
}
