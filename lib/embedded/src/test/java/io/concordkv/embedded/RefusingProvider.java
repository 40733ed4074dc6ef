package io.concordkv.embedded;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.bplustree.memory.MemoryTreeProvider;
import io.concordkv.storage.engine.memory.Epoch;
import io.concordkv.storage.engine.memory.Epochs;
import io.concordkv.storage.engine.memory.MemoryContent;
import io.concordkv.storage.engine.memory.MemoryProvider;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// An engine in memory that is installed as a service and rejects one key.
public final class RefusingProvider extends MemoryProvider {
  static final Bytes REFUSED = Bytes.of("refused");

  public RefusingProvider() {
    super("picky");
  }

  @Override
  protected Function<Epochs, MemoryContent> contents(Settings settings) {
    return MemoryTreeProvider.trees(4).andThen(Picky::new);
  }

  private record Picky(MemoryContent pairs) implements MemoryContent {
    @Override
    public @Nullable Bytes get(Bytes key) {
      return pairs.get(key);
    }

    @Override
    public void put(Bytes key, Bytes value) {
      if (key.equals(REFUSED)) {
        throw new ConcordException(ErrorCode.NO_SPACE, "there is no place for this key");
      }
      pairs.put(key, value);
    }

    @Override
    public void delete(Bytes key) {
      pairs.delete(key);
    }

    @Override
    public Frozen freeze(Epoch epoch) {
      return pairs.freeze(epoch);
    }

    @Override
    public long count() {
      return pairs.count();
    }

    @Override
    public long bytes() {
      return pairs.bytes();
    }
  }
}
