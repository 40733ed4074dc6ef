package io.concordkv.embedded.map;

import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Spliterator;

/// The entries of a [StoredMap].
final class StoredEntrySet<K, V> extends AbstractSet<Map.Entry<K, V>> {
  private final StoredMap<K, V> map;

  StoredEntrySet(StoredMap<K, V> map) {
    this.map = map;
  }

  @Override
  public Iterator<Map.Entry<K, V>> iterator() {
    return map.iterator((key, value) -> new WritingEntry<>(map, key, value));
  }

  @Override
  public Spliterator<Map.Entry<K, V>> spliterator() {
    return PagedIterator.spliterator(iterator());
  }

  @Override
  public int size() {
    return map.size();
  }

  @Override
  public boolean isEmpty() {
    return map.isEmpty();
  }

  @Override
  public boolean contains(Object other) {
    return other instanceof Map.Entry<?, ?> entry
        && entry.getKey() != null
        && StoredMap.same(map.get(entry.getKey()), entry.getValue());
  }

  @Override
  public boolean remove(Object other) {
    return other instanceof Map.Entry<?, ?> entry
        && entry.getKey() != null
        && map.remove(entry.getKey(), entry.getValue());
  }

  @Override
  public void clear() {
    map.clear();
  }

  /// An entry whose `setValue` writes to the map.
  private static final class WritingEntry<K, V> extends AbstractMap.SimpleEntry<K, V> {
    private final transient StoredMap<K, V> map;

    WritingEntry(StoredMap<K, V> map, K key, V value) {
      super(key, value);
      this.map = map;
    }

    @Override
    public V setValue(V value) {
      map.set(getKey(), value);
      return super.setValue(value);
    }
  }

  /// The values of the entries.
  static final class Values<V> extends AbstractCollection<V> {
    private final StoredMap<?, V> map;

    Values(StoredMap<?, V> map) {
      this.map = map;
    }

    @Override
    public Iterator<V> iterator() {
      return map.iterator((_, value) -> value);
    }

    @Override
    public Spliterator<V> spliterator() {
      return PagedIterator.spliterator(iterator());
    }

    @Override
    public int size() {
      return map.size();
    }

    @Override
    public boolean isEmpty() {
      return map.isEmpty();
    }

    @Override
    public void clear() {
      map.clear();
    }
  }
}
