package io.concordkv.embedded.map;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import java.util.ArrayList;
import java.util.List;

/// The stored form of the entries of one map. The format is docs/formats/maps.md.
///
/// @param prefix of all its keys
record MapLayout<K, V>(Bytes prefix, Codec<K> keys, Codec<V> values) {
  /// No UTF-8 text has the first byte, so the keys of maps differ from all text keys.
  private static final Bytes MAPS = Bytes.wrap(new byte[] {(byte) 0xFF, 'm'});

  /// The keys of all maps.
  static final KeyRange ALL_MAPS = KeyRange.prefix(MAPS);

  static <K, V> MapLayout<K, V> of(String name, Codec<K> keys, Codec<V> values) {
    if (requireNonNull(name, "name").isEmpty() || name.indexOf(0) >= 0) {
      throw new IllegalArgumentException("the name of a map is not empty and has no U+0000");
    }
    var prefix = MAPS.plus(Codec.STRING.encode(name)).successor();
    return new MapLayout<>(prefix, requireNonNull(keys, "keys"), requireNonNull(values, "values"));
  }

  /// The names in an ascending scan of [#ALL_MAPS]. Reads one key of each map.
  static List<String> names(Cursor all) {
    var names = new ArrayList<String>();
    for (boolean found = all.next(); found; ) {
      var key = all.key();
      int end = MAPS.length();
      while (end < key.length() && key.at(end) != 0) {
        end++;
      }
      if (end == key.length()) {
        found = all.next(); // not the key of a map
      } else {
        names.add(key.slice(MAPS.length(), end).toUtf8());
        found = all.seek(requireNonNull(key.slice(0, end + 1).prefixEnd()));
      }
    }
    return names;
  }

  /// The key in the store. A key of another type is a [ClassCastException].
  @SuppressWarnings("unchecked")
  Bytes storedKey(Object key) {
    return prefix.plus(keys.encode((K) key));
  }

  K key(Bytes stored) {
    return keys.decode(stored.slice(prefix.length()));
  }
}
