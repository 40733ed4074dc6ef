package io.concordkv.cli.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.cli.CommandRun;
import io.concordkv.embedded.ConcordDb;
import io.concordkv.embedded.Options;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.WriteValidatorFactory;
import io.concordkv.plugin.host.LoadedPlugin;
import io.concordkv.plugin.host.PluginDirectory;
import io.concordkv.storage.engine.Engines;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.core.JsonParser;

class PluginLoadingTest {
  @Test
  void the_list_explains_each_unusable_plugin(@TempDir Path plugins) throws IOException {
    EnginePlugin.install(plugins.resolve("good"), 1);
    EnginePlugin.install(plugins.resolve("later"), LoadedPlugin.API_VERSION + 1);
    EnginePlugin.install(plugins, 1);
    Files.createDirectory(plugins.resolve("empty"));
    Files.writeString(Files.createDirectory(plugins.resolve("damaged")).resolve("a.jar"), "text");

    var listed = CommandRun.run("plugin", "list", "-w", "json", "--plugin-dir=" + plugins);

    assertThat(listed.exit()).isEqualTo(1);
    assertThat(listed.out())
        .contains(
            "7.1",
            "[\"Authenticator\",\"WriteValidator\",\"EngineProvider\"]",
            "upgrade ConcordKV",
            "plugin plugin.jar: there is no such folder",
            "plugin empty: exactly one jar",
            "plugin damaged: cannot read");
    assertThat(CommandRun.run("engine", "list", "--plugin-dir=" + plugins.resolve("none")).err())
        .contains("is not a directory");
  }

  @Test
  void a_store_moves_to_the_engine_of_a_plugin(@TempDir Path plugins, @TempDir Path store)
      throws IOException {
    EnginePlugin.install(plugins.resolve("engine"), 1);
    try (var db = ConcordDb.open(store, Options.DEFAULT.withEngine("lsm"))) {
      db.put(Bytes.of("a"), Bytes.of("1"));
    }
    try {
      CommandRun.run(
              "engine",
              "migrate",
              "--plugin-dir=" + plugins,
              "--from=lsm",
              "--to=third-party",
              store.toString())
          .succeeded();
      try (var db = ConcordDb.open(store, Options.DEFAULT.withEngine("third-party"))) {
        assertThat(db.get(Bytes.of("a"))).isEqualTo(Bytes.of("1"));
      }
    } finally {
      Engines.unregister("third-party");
    }
  }

  @Test
  void a_failed_engine_is_named_and_loses_nothing(@TempDir Path plugins, @TempDir Path store)
      throws IOException {
    EnginePlugin.install(plugins.resolve("brittle"), 1);
    try (var db = ConcordDb.open(store, Options.DEFAULT.withEngine("lsm"))) {
      db.put(Bytes.of("a"), Bytes.of("1"));
    }
    System.setProperty(EnginePlugin.BROKEN, "true");
    try {
      var failed =
          CommandRun.run(
              "engine",
              "migrate",
              "--plugin-dir=" + plugins,
              "--from=lsm",
              "--to=third-party",
              store.toString());
      assertThat(failed.err()).contains("plugin brittle: it is broken");
      try (var db = ConcordDb.open(store, Options.DEFAULT.withEngine("lsm"))) {
        assertThat(db.get(Bytes.of("a"))).isEqualTo(Bytes.of("1"));
      }
    } finally {
      System.clearProperty(EnginePlugin.BROKEN);
      Engines.unregister("third-party");
    }
  }

  @Test
  void a_plugin_for_the_first_version_of_the_api_works(@TempDir Path plugins) throws Exception {
    var folder = Files.createDirectory(plugins.resolve("no-secrets"));
    var jar = Files.readAllBytes(Path.of("src/test/resources/released/no-secrets.jar.base64"));
    Files.write(folder.resolve("plugin.jar"), Base64.getMimeDecoder().decode(jar));
    Files.copy(
        Path.of(JsonParser.class.getProtectionDomain().getCodeSource().getLocation().toURI()),
        folder.resolve("jackson.jar"));

    var validator =
        PluginDirectory.of(plugins.toString())
            .open("no-secrets")
            .factory(WriteValidatorFactory.class)
            .create(new PluginSettings(Map.of()));

    assertThat(validator.validate(new byte[1], Bytes.of("{}").toArray())).isEmpty();
    assertThat(validator.validate(new byte[1], Bytes.of("{\"password\":1}").toArray()))
        .hasValue("the field password is forbidden");
  }
}
