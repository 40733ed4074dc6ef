package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineProvider;
import io.concordkv.storage.engine.Findings;
import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import io.concordkv.storage.engine.memtable.MemtableLayout;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/// The engine `bplustree`.
public final class BPlusTreeProvider implements EngineProvider {
  private static final BPlusTreeOptions DEFAULT = BPlusTreeOptions.DEFAULT;
  private static final long GIB = 1L << 30;

  private static final Setting UNIT =
      Setting.choice(
          "unit-bytes",
          List.of("4096", "128", "256", "512", "1024", "2048", "8192", "16384", "32768", "65536"),
          "a page takes one or more units of the file; fixed when the file is made");
  private static final Setting LEAF =
      Setting.number(
          "max-leaf-units",
          1,
          64,
          DEFAULT.maxLeafUnits(),
          "the maximum number of units of a leaf; its size follows that of the pairs");
  private static final Setting BRANCH =
      Setting.number(
          "branch-units", 1, 64, DEFAULT.branchUnits(), "the number of units of a branch page");
  private static final Setting ORDER =
      Setting.number(
          "order",
          BPlusTreeOptions.MIN_ORDER,
          BPlusTreeOptions.MAX_ORDER,
          DEFAULT.order(),
          "the maximum number of pairs or children of a page; low values waste space");
  private static final Setting DELTA =
      Setting.bytes(
          "delta-bytes",
          1 << 10,
          GIB,
          DEFAULT.deltaBytes(),
          "the size of the write buffer at which a checkpoint begins");
  private static final Setting DELTAS =
      Setting.number(
          "max-deltas",
          1,
          64,
          DEFAULT.maxDeltas(),
          "the number of full write buffers at which the engine is stalled");
  private static final Setting CACHE =
      Setting.bytes(
          "cache-bytes", 0, 1024 * GIB, DEFAULT.cacheBytes(), "the size of the page cache");

  private static final List<Setting> SETTINGS =
      Stream.concat(
              Stream.of(UNIT, LEAF, BRANCH, ORDER, DELTA, DELTAS, CACHE),
              MemtableLayout.SETTINGS.stream())
          .toList();

  @Override
  public String name() {
    return "bplustree";
  }

  @Override
  public boolean durable() {
    return true;
  }

  @Override
  public List<Setting> settings() {
    return SETTINGS;
  }

  @Override
  public Engine open(Env env, String directory, Settings settings) {
    return BPlusTreeEngine.open(env, directory, options(settings));
  }

  @Override
  public void destroy(FileSystem files, String directory) {
    BPlusTreeEngine.discard(files, directory);
  }

  @Override
  public boolean hasCheck() {
    return true;
  }

  @Override
  public long check(FileSystem files, String directory, Findings findings) {
    return TreeVerifier.check(files, directory, findings);
  }

  @Override
  public long rescue(
      FileSystem files, String directory, Findings findings, BiConsumer<Bytes, Bytes> pairs) {
    return TreeRescue.run(files, directory, findings, pairs);
  }

  private static BPlusTreeOptions options(Settings settings) {
    return new BPlusTreeOptions(
        Integer.parseInt(UNIT.words().get(settings.intOf(UNIT))),
        settings.intOf(LEAF),
        settings.intOf(BRANCH),
        settings.intOf(ORDER),
        settings.of(DELTA),
        settings.intOf(DELTAS),
        settings.of(CACHE),
        MemtableLayout.of(settings));
  }
}
