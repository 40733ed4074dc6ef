package example;

import io.concordkv.base.Bytes;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.PreparedTable;
import io.concordkv.embedded.map.Codec;
import io.concordkv.embedded.map.StoredMap;
import io.concordkv.plugin.host.PluginDirectory;
import io.concordkv.storage.engine.EngineProvider;
import io.concordkv.storage.engine.Engines;
import java.nio.file.Path;
import java.util.List;

/// Writes to each engine in the directory `args[0]`, and prints each value that it reads back.
final class Main {
  static void main(String[] args) {
    var root = Path.of(args[0]);
    var keys = Encryption.keysInFile(root.resolve("keys"));
    Encryption.use(root.resolve("data"), keys);
    PluginDirectory.of(root.resolve("plugins").toString())
        .open("custom")
        .services(EngineProvider.class)
        .forEach(Engines::register);

    for (var engine : Engines.installed().names()) {
      roundTrip(root, engine, Options.DEFAULT.withEngine(engine));
    }
    for (var compression : List.of("snappy", "zstd")) {
      roundTrip(root, compression, Options.DEFAULT.withSetting("compression", compression));
    }

    var file = root.resolve("table");
    try (var table = PreparedTable.create(file)) {
      table.put(Bytes.of("key"), Bytes.of("ingested"));
      table.finish();
    }
    try (var db = ConcordDb.open(root.resolve("data/lsm"))) {
      db.ingest(List.of(file));
      IO.println(db.get(Bytes.of("key")).toUtf8());
    }
  }

  private static void roundTrip(Path root, String name, Options options) {
    var directory = root.resolve("data").resolve(name);
    try (var db = ConcordDb.open(directory, options)) {
      StoredMap.of(db, "names", Codec.STRING, Codec.STRING).put("own", name + " ".repeat(500));
      db.compact(_ -> {});
    }
    try (var db = ConcordDb.open(directory, options)) {
      IO.println(StoredMap.of(db, "names", Codec.STRING, Codec.STRING).get("own").strip());
    }
  }
}
