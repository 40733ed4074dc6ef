package io.concordkv.storage.engine.lsm.block;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/// Direct links from the entries of an index block to blocks in the [BlockCache]. They save the
/// decoding of a location and a hash lookup, one or two cache misses each. Only the cache changes
/// them, so no link leads to an evicted block.
public final class BlockLinks {
  private static final VarHandle BLOCK = MethodHandles.arrayElementVarHandle(Block[].class);

  private final @Nullable Block[] blocks;

  public BlockLinks(int count) {
    blocks = new Block[count];
  }

  /// Null if there is no link.
  public @Nullable Block get(int at) {
    return (Block) BLOCK.getAcquire(blocks, at);
  }

  void set(int at, @Nullable Block block) {
    BLOCK.setRelease(blocks, at, block);
  }
}
