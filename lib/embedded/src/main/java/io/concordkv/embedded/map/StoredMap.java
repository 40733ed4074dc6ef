package io.concordkv.embedded.map;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.CodecGuard;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Snapshot;
import io.concordkv.embedded.Transaction;
import io.concordkv.embedded.files.MapCodecs;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.AbstractMap;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// A named, sorted map with typed keys and values in a [ConcordDb].
///
/// ```java
/// var stock = StoredMap.of(db, "stock", Codec.STRING, Codec.LONG);
/// stock.set("apples", 10L);
/// db.transact(Isolation.SERIALIZABLE, tx -> stock.in(tx).merge("apples", -1L, Long::sum));
/// ```
///
/// - Any number of threads may use it. Keys and values are never null.
/// - A write of one key is atomic, and so are [#putAll] and [#clear]. The functions of [#compute]
///   and [#merge] may run several times.
/// - Iterators and streams need no closing. They read in pages, and may or may not show writes made
///   meanwhile. [#in(Snapshot)] shows one moment.
/// - [#size] scans the keys.
public final class StoredMap<K, V> extends AbstractMap<K, V>
    implements ConcurrentNavigableMap<K, V> {
  private final MapSource source;
  private final MapLayout<K, V> layout;
  private final MapBounds bounds;
  private final Order order;

  private StoredMap(MapSource source, MapLayout<K, V> layout, MapBounds bounds, Order order) {
    this.source = source;
    this.layout = layout;
    this.bounds = bounds;
    this.order = order;
  }

  /// The map `name` of `db`, which is empty at first. Pass the same codecs for as long as the map
  /// has entries.
  ///
  /// The store records the text and number codecs of a map's first entry. With another one of them,
  /// reads, writes and commits throw an [IllegalArgumentException]; only [#clear] of the whole map
  /// works. [Codec#BYTES], custom codecs and maps without a record are not checked. See
  /// docs/develop/embedded.md for the limits.
  ///
  /// @param name not empty, and without U+0000
  public static <K, V> StoredMap<K, V> of(
      ConcordDb db, String name, Codec<K> keys, Codec<V> values) {
    requireNonNull(db, "db");
    var layout = MapLayout.of(name, keys, values);
    var guard = new CodecGuard(db, layout.prefix(), new MapCodecs(keys.type, values.type));
    var source = new MapSource.OfStore(db, guard);
    return new StoredMap<>(source, layout, MapBounds.of(layout.prefix()), Order.ASCENDING);
  }

  /// The names of the maps of `db` that have entries, sorted.
  public static List<String> names(ConcordDb db) {
    try (var all = requireNonNull(db, "db").scan(MapLayout.ALL_MAPS, Order.ASCENDING)) {
      return MapLayout.names(all);
    }
  }

  /// This map as a part of `transaction`, until that ends.
  public StoredMap<K, V> in(Transaction transaction) {
    if (!requireNonNull(transaction, "transaction").belongsTo(source.db())) {
      throw new IllegalArgumentException("the transaction belongs to another store than this map");
    }
    var part = new MapSource.OfTransaction(source.db(), source.guard(), transaction);
    return new StoredMap<>(part, layout, bounds, order);
  }

  /// This map at the moment of `snapshot`, read-only, until that is closed.
  public StoredMap<K, V> in(Snapshot snapshot) {
    if (!requireNonNull(snapshot, "snapshot").belongsTo(source.db())) {
      throw new IllegalArgumentException("the snapshot belongs to another store than this map");
    }
    var moment = new MapSource.OfSnapshot(source.db(), source.guard(), snapshot);
    return new StoredMap<>(moment, layout, bounds, order);
  }

  @Override
  public @Nullable V get(Object key) {
    return decode(read(key));
  }

  @Override
  public boolean containsKey(Object key) {
    return read(key) != null;
  }

  private @Nullable Bytes read(Object key) {
    var stored = layout.storedKey(key);
    return bounds.contains(stored) ? source.get(stored) : null;
  }

  private @Nullable V decode(@Nullable Bytes value) {
    return value == null ? null : layout.values().decode(value);
  }

  /// Whether both are present and equal. Arrays are compared by their content.
  static boolean same(@Nullable Object stored, @Nullable Object other) {
    return stored != null && Objects.deepEquals(stored, other);
  }

  @Override
  public int size() {
    return Math.clamp(source.count(bounds.range()), 0, Integer.MAX_VALUE);
  }

  @Override
  public boolean isEmpty() {
    return first(bounds, order, _ -> true) == null;
  }

  /// Sets the value of a key. It is faster than [#put], because it does not read the previous
  /// value.
  public void set(K key, V value) {
    source.write(new WriteBatch().put(writableKey(key), layout.values().encode(value)));
  }

  private Bytes writableKey(K key) {
    return bounds.checkBound(layout.storedKey(key), true);
  }

  /// Writes all entries as one batch, which must fit into `Options.batchBytes`.
  @Override
  public void putAll(Map<? extends K, ? extends V> entries) {
    var batch = new WriteBatch();
    requireNonNull(entries, "entries")
        .forEach((key, value) -> batch.put(writableKey(key), layout.values().encode(value)));
    source.write(batch);
  }

  @Override
  public void clear() {
    if (!bounds.equals(MapBounds.of(layout.prefix()))) {
      source.check();
    }
    source.writeUnchecked(new WriteBatch().deleteRange(bounds.range()));
  }

  @Override
  public @Nullable V put(K key, V value) {
    return exchange(writableKey(key), _ -> true, layout.values().encode(value));
  }

  @Override
  public @Nullable V putIfAbsent(K key, V value) {
    return exchangeIf(writableKey(key), Objects::isNull, layout.values().encode(value));
  }

  @Override
  public @Nullable V replace(K key, V value) {
    return exchangeIf(layout.storedKey(key), Objects::nonNull, layout.values().encode(value));
  }

  @Override
  public boolean replace(K key, V expected, V value) {
    requireNonNull(expected, "expected");
    var next = layout.values().encode(value);
    return same(exchangeIf(layout.storedKey(key), old -> same(old, expected), next), expected);
  }

  @Override
  public @Nullable V remove(Object key) {
    var stored = layout.storedKey(key);
    return bounds.contains(stored) ? exchange(stored, _ -> true, null) : null;
  }

  @Override
  public boolean remove(Object key, @Nullable Object expected) {
    return same(exchangeIf(layout.storedKey(key), old -> same(old, expected), null), expected);
  }

  /// Stores `next` if the current value meets the condition, and returns that value. It starts no
  /// transaction if the first read fails the condition.
  private @Nullable V exchangeIf(Bytes key, Predicate<@Nullable V> when, @Nullable Bytes next) {
    var current = bounds.contains(key) ? decode(source.get(key)) : null;
    return when.test(current) ? exchange(key, when, next) : current;
  }

  /// Stores `next` if the current value meets the condition, and returns that value.
  private @Nullable V exchange(Bytes key, Predicate<@Nullable V> when, @Nullable Bytes next) {
    var before = new AtomicReference<@Nullable V>();
    source.update(
        key,
        stored -> {
          before.set(decode(stored));
          return when.test(before.get()) ? next : stored;
        });
    return before.get();
  }

  @Override
  public @Nullable V compute(
      K key, BiFunction<? super K, ? super @Nullable V, ? extends @Nullable V> change) {
    requireNonNull(change, "change");
    var after = new AtomicReference<@Nullable V>();
    source.update(
        writableKey(key),
        stored -> {
          V value = change.apply(key, decode(stored));
          after.set(value);
          return value == null ? null : layout.values().encode(value);
        });
    return after.get();
  }

  @Override
  public @Nullable V computeIfPresent(
      K key, BiFunction<? super K, ? super V, ? extends @Nullable V> change) {
    requireNonNull(change, "change");
    return bounds.contains(layout.storedKey(key))
        ? compute(key, (_, old) -> old == null ? null : change.apply(key, old))
        : null;
  }

  @Override
  public @Nullable V merge(
      K key, V value, BiFunction<? super V, ? super V, ? extends @Nullable V> change) {
    requireNonNull(value, "value");
    requireNonNull(change, "change");
    return compute(key, (_, old) -> old == null ? value : change.apply(old, value));
  }

  @Override
  public void replaceAll(BiFunction<? super K, ? super V, ? extends V> change) {
    requireNonNull(change, "change");
    for (var key : keySet()) {
      computeIfPresent(key, (_, old) -> requireNonNull(change.apply(key, old), "the new value"));
    }
  }

  /// Compares the encoded keys.
  @Override
  public Comparator<K> comparator() {
    Comparator<K> ascending = Comparator.comparing(layout.keys()::encode);
    return order == Order.ASCENDING ? ascending : ascending.reversed();
  }

  private Order opposite() {
    return order == Order.ASCENDING ? Order.DESCENDING : Order.ASCENDING;
  }

  /// The part of `range` that follows `key` in `direction`.
  private static MapBounds after(MapBounds range, Bytes key, boolean inclusive, Order direction) {
    return direction == Order.ASCENDING ? range.above(key, inclusive) : range.below(key, inclusive);
  }

  private <T> @Nullable T first(MapBounds range, Order direction, Function<Cursor, T> read) {
    try (var cursor = source.scan(range.range(), direction)) {
      return cursor.next() ? read.apply(cursor) : null;
    }
  }

  private <T> @Nullable T nearest(
      K key, boolean inclusive, Order direction, Function<Cursor, T> read) {
    return first(after(bounds, layout.storedKey(key), inclusive, direction), direction, read);
  }

  private K keyAt(Cursor cursor) {
    return layout.key(cursor.key());
  }

  private Entry<K, V> entryAt(Cursor cursor) {
    return Map.entry(keyAt(cursor), layout.values().decode(cursor.value()));
  }

  @Override
  public @Nullable Entry<K, V> lowerEntry(K key) {
    return nearest(key, false, opposite(), this::entryAt);
  }

  @Override
  public @Nullable K lowerKey(K key) {
    return nearest(key, false, opposite(), this::keyAt);
  }

  @Override
  public @Nullable Entry<K, V> floorEntry(K key) {
    return nearest(key, true, opposite(), this::entryAt);
  }

  @Override
  public @Nullable K floorKey(K key) {
    return nearest(key, true, opposite(), this::keyAt);
  }

  @Override
  public @Nullable Entry<K, V> ceilingEntry(K key) {
    return nearest(key, true, order, this::entryAt);
  }

  @Override
  public @Nullable K ceilingKey(K key) {
    return nearest(key, true, order, this::keyAt);
  }

  @Override
  public @Nullable Entry<K, V> higherEntry(K key) {
    return nearest(key, false, order, this::entryAt);
  }

  @Override
  public @Nullable K higherKey(K key) {
    return nearest(key, false, order, this::keyAt);
  }

  @Override
  public @Nullable Entry<K, V> firstEntry() {
    return first(bounds, order, this::entryAt);
  }

  @Override
  public @Nullable Entry<K, V> lastEntry() {
    return descendingMap().firstEntry();
  }

  @Override
  public K firstKey() {
    var key = first(bounds, order, this::keyAt);
    if (key == null) {
      throw new NoSuchElementException("the map is empty");
    }
    return key;
  }

  @Override
  public K lastKey() {
    return descendingMap().firstKey();
  }

  @Override
  public @Nullable Entry<K, V> pollFirstEntry() {
    for (Bytes key; (key = first(bounds, order, Cursor::key)) != null; ) {
      var decoded = layout.key(key);
      var value = exchange(key, _ -> true, null);
      if (value != null) {
        return Map.entry(decoded, value);
      }
    }
    return null;
  }

  @Override
  public @Nullable Entry<K, V> pollLastEntry() {
    return descendingMap().pollFirstEntry();
  }

  @Override
  public StoredMap<K, V> descendingMap() {
    return new StoredMap<>(source, layout, bounds, opposite());
  }

  @Override
  public StoredMap<K, V> subMap(K from, boolean fromInclusive, K to, boolean toInclusive) {
    if (comparator().compare(from, to) > 0) {
      throw new IllegalArgumentException("the start of a submap is after its end");
    }
    return part(part(bounds, from, fromInclusive, order).bounds, to, toInclusive, opposite());
  }

  @Override
  public StoredMap<K, V> headMap(K to, boolean inclusive) {
    return part(bounds, to, inclusive, opposite());
  }

  @Override
  public StoredMap<K, V> tailMap(K from, boolean inclusive) {
    return part(bounds, from, inclusive, order);
  }

  private StoredMap<K, V> part(MapBounds range, K bound, boolean inclusive, Order direction) {
    var key = bounds.checkBound(layout.storedKey(bound), inclusive);
    return new StoredMap<>(source, layout, after(range, key, inclusive, direction), order);
  }

  @Override
  public StoredMap<K, V> subMap(K from, K to) {
    return subMap(from, true, to, false);
  }

  @Override
  public StoredMap<K, V> headMap(K to) {
    return headMap(to, false);
  }

  @Override
  public StoredMap<K, V> tailMap(K from) {
    return tailMap(from, true);
  }

  @Override
  public NavigableSet<K> keySet() {
    return new StoredKeySet<>(this);
  }

  @Override
  public NavigableSet<K> navigableKeySet() {
    return keySet();
  }

  @Override
  public NavigableSet<K> descendingKeySet() {
    return descendingMap().keySet();
  }

  @Override
  public Set<Entry<K, V>> entrySet() {
    return new StoredEntrySet<>(this);
  }

  @Override
  public Collection<V> values() {
    return new StoredEntrySet.Values<>(this);
  }

  Iterator<K> keyIterator() {
    return new PagedIterator<>(source, bounds, order, false, (key, _) -> layout.key(key));
  }

  <T> Iterator<T> iterator(BiFunction<K, V, T> element) {
    BiFunction<Bytes, Bytes, T> decoder =
        (key, value) -> element.apply(layout.key(key), layout.values().decode(value));
    return new PagedIterator<>(source, bounds, order, true, decoder);
  }
}
