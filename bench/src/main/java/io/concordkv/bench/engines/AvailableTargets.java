package io.concordkv.bench.engines;

import static io.concordkv.bench.engines.TargetFactory.Trait.ONLY_SYNCED;
import static io.concordkv.bench.engines.TargetFactory.Trait.ON_DISK;
import static io.concordkv.bench.engines.TargetFactory.Trait.ORDERED;
import static io.concordkv.bench.engines.TargetFactory.Trait.READERS;
import static io.concordkv.bench.engines.TargetFactory.Trait.SYNCS;

import io.concordkv.base.Bytes;
import io.concordkv.base.cipher.EncryptionKey;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.bench.engines.TargetFactory.Opener;
import io.concordkv.bench.engines.TargetFactory.Trait;
import io.concordkv.bench.engines.TargetFactory.Way;
import io.concordkv.embedded.Durability;
import io.concordkv.embedded.Options;
import io.concordkv.storage.engine.Engines;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Supplier;
import org.rocksdb.CompressionType;

/// All available targets.
final class AvailableTargets {
  private static final String IN_MEMORY = "neither kill -9 nor a power cut";
  private static final String IN_PAGE_CACHE = "kill -9, but no power cut: it is in the page cache";
  private static final String FLUSHED =
      "neither, except flushed data: the engine has no log of its own";
  private static final String LAST_SECOND =
      "neither, except data older than a second or some megabytes";

  private static final List<TargetFactory> ALL =
      List.of(
          map("TreeMap", TreeMap::new, ORDERED, READERS),
          map("ConcurrentSkipListMap", ConcurrentSkipListMap::new, ORDERED, READERS),
          map("HashMap", HashMap::new, READERS),
          map("ConcurrentHashMap", ConcurrentHashMap::new, READERS),
          engine("array"),
          engine("redblack"),
          engine("hash"),
          engine("skiplist"),
          engine("bplustree-memory"),
          rocks("rocksdb", LAST_SECOND, true, CompressionType.NO_COMPRESSION, SYNCS),
          rocks("rocksdb-lz4", LAST_SECOND, true, CompressionType.LZ4_COMPRESSION, SYNCS),
          rocks("rocksdb-lz4-nowal", FLUSHED, false, CompressionType.LZ4_COMPRESSION),
          disk("lmdb", IN_PAGE_CACHE, LmdbTarget::new),
          disk("mvstore", LAST_SECOND, MvStoreTarget::new),
          engine("lsm"),
          engine("lsm?compression=none"),
          encrypted("lsm"),
          engine("bplustree"),
          db("lsm"),
          disk(
              "ConcordDb-lsm-map",
              LAST_SECOND,
              (directory, way) ->
                  new DbTarget.Named(directory, dbOptions("lsm", way, Durability.GROUPED))),
          db("bplustree"),
          db("hash"),
          eachSynced());

  private AvailableTargets() {}

  static List<TargetFactory> all() {
    return ALL;
  }

  /// Returns the targets in the comma-separated list `names`. `engine?setting=value&setting=value`
  /// is a target, too.
  static List<TargetFactory> named(String names) {
    var found = new ArrayList<TargetFactory>();
    for (var name : names.split(",")) {
      found.add(
          ALL.stream()
              .filter(each -> each.name().equals(name))
              .findFirst()
              .orElseGet(() -> engine(name)));
    }
    return found;
  }

  private static TargetFactory map(
      String name, Supplier<Map<Bytes, Bytes>> map, Trait first, Trait... more) {
    return TargetFactory.of(name, IN_MEMORY, (_, _) -> new MapTarget(map.get()), first, more);
  }

  private static TargetFactory engine(String name) {
    var parts = name.split("\\?", 2);
    var given = new TreeMap<String, String>();
    if (parts.length == 2) {
      for (var setting : parts[1].split("&")) {
        var pair = setting.split("=", 2);
        given.put(pair[0], pair[1]);
      }
    }
    var provider = Engines.installed().provider(parts[0]);
    Opener opener =
        (directory, way) -> {
          var settings = sizes(parts[0], way);
          settings.putAll(given);
          return new EngineTarget(parts[0], directory, settings);
        };
    if (provider.durable()) {
      return TargetFactory.of(name, FLUSHED, opener, ORDERED, ON_DISK, READERS);
    }
    return parts[0].equals("hash")
        ? TargetFactory.of(name, IN_MEMORY, opener, READERS)
        : TargetFactory.of(name, IN_MEMORY, opener, ORDERED, READERS);
  }

  /// The engine `name` with all of its files encrypted.
  private static TargetFactory encrypted(String name) {
    var plain = engine(name);
    // The same key in each process, so that the data of a killed one can be read.
    var key = EncryptionKey.of("bench", new byte[32]);
    var keys = EncryptionKeys.parse(key.line(), "the benchmark");
    Opener opener =
        (directory, way) -> {
          Encryption.use(directory, keys);
          return plain.open(directory, way);
        };
    return new TargetFactory(name + "-encrypted", plain.traits(), plain.survives(), opener);
  }

  /// Returns the settings of the engine `name` for its buffer and cache.
  private static Map<String, String> sizes(String name, Way way) {
    var settings = new TreeMap<String, String>();
    switch (name) {
      case "lsm" -> {
        settings.put("memtable-bytes", Long.toString(way.bufferBytes()));
        settings.put("block-cache-bytes", Long.toString(way.cacheBytes()));
      }
      case "bplustree" -> {
        settings.put("delta-bytes", Long.toString(way.bufferBytes()));
        settings.put("cache-bytes", Long.toString(way.cacheBytes()));
      }
      default -> {}
    }
    return settings;
  }

  private static TargetFactory disk(String name, String survives, Opener opener) {
    return TargetFactory.of(name, survives, opener, ORDERED, ON_DISK, READERS, SYNCS);
  }

  private static TargetFactory rocks(
      String name, String survives, boolean log, CompressionType compression, Trait... more) {
    Opener opener = (directory, way) -> new RocksTarget(directory, way, log, compression);
    var traits = new ArrayList<>(List.of(more));
    traits.add(ON_DISK);
    traits.add(READERS);
    return TargetFactory.of(name, survives, opener, ORDERED, traits.toArray(Trait[]::new));
  }

  private static TargetFactory db(String engine) {
    return disk(
        "ConcordDb-" + engine,
        LAST_SECOND,
        (directory, way) -> new DbTarget(directory, dbOptions(engine, way, Durability.GROUPED)));
  }

  private static TargetFactory eachSynced() {
    return TargetFactory.of(
        "ConcordDb-lsm-each",
        "is not measured",
        (directory, way) -> new DbTarget(directory, dbOptions("lsm", way, Durability.EVERY_WRITE)),
        ORDERED,
        ON_DISK,
        READERS,
        SYNCS,
        ONLY_SYNCED);
  }

  private static Options dbOptions(String engine, Way way, Durability durability) {
    var options = Options.DEFAULT.withEngine(engine);
    for (var setting : sizes(engine, way).entrySet()) {
      options = options.withSetting(setting.getKey(), setting.getValue());
    }
    return options.withDurability(
        way.synced() ? durability : Durability.interval(Duration.ofSeconds(1)));
  }
}
