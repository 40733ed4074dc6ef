package io.concordkv.storage.engine;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.memory.Epoch;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.PairWalk;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The simplest possible content: a map that is copied for each epoch.
final class TreeMapContent implements MemoryContent {
  private final NavigableMap<Bytes, Bytes> map = new TreeMap<>();

  TreeMapContent(Epochs epochs) {
    Objects.requireNonNull(epochs);
  }

  @Override
  public @Nullable Bytes get(Bytes key) {
    return map.get(key);
  }

  @Override
  public void put(Bytes key, Bytes value) {
    map.put(key, value);
  }

  @Override
  public void delete(Bytes key) {
    map.remove(key);
  }

  @Override
  public Frozen freeze(Epoch epoch) {
    var copy = new TreeMap<>(map);
    return new Frozen() {
      @Override
      public @Nullable Bytes get(Bytes key) {
        return copy.get(key);
      }

      @Override
      public PairWalk walk(KeyRange range) {
        return new MapWalk(copy);
      }
    };
  }

  @Override
  public long count() {
    return map.size();
  }

  @Override
  public long bytes() {
    return 200L * map.size();
  }

  private static final class MapWalk implements PairWalk {
    private final NavigableMap<Bytes, Bytes> map;
    private Map.@Nullable Entry<Bytes, Bytes> at;

    MapWalk(NavigableMap<Bytes, Bytes> map) {
      this.map = map;
    }

    @Override
    public boolean valid() {
      return at != null;
    }

    @Override
    public void toCeiling(Bytes key) {
      at = map.ceilingEntry(key);
    }

    @Override
    public void toLower(@Nullable Bytes key) {
      at = key == null ? map.lastEntry() : map.lowerEntry(key);
    }

    @Override
    public void next() {
      at = map.higherEntry(key());
    }

    @Override
    public void previous() {
      at = map.lowerEntry(key());
    }

    @Override
    public Bytes key() {
      return Objects.requireNonNull(at).getKey();
    }

    @Override
    public Bytes value() {
      return Objects.requireNonNull(at).getValue();
    }
  }
}
