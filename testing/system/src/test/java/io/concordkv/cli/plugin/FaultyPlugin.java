package io.concordkv.cli.plugin;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.plugin.Authenticator;
import io.concordkv.plugin.AuthenticatorFactory;
import io.concordkv.plugin.LoginVerdict;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.WriteValidator;
import io.concordkv.plugin.WriteValidatorFactory;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineProvider;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.Setting;
import io.concordkv.storage.engine.Settings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/// A plugin whose input says how it fails. It also has an engine.
public final class FaultyPlugin {
  /// Set while a call hangs. The plugin has its own copy of each static field.
  static final String HANGS = "faulty.plugin.hangs";

  /// While it is set, the engine does not open.
  static final String BROKEN = "faulty.plugin.broken";

  private FaultyPlugin() {}

  /// Writes the folder of the plugin.
  static void install(Path folder, int api) throws IOException {
    var services =
        Map.of(
            AuthenticatorFactory.class,
            Logins.class,
            WriteValidatorFactory.class,
            Values.class,
            EngineProvider.class,
            Storage.class);
    try (var jar =
        new ZipOutputStream(
            Files.newOutputStream(Files.createDirectories(folder).resolve("faulty.jar")))) {
      add(
          jar,
          "META-INF/MANIFEST.MF",
          "Manifest-Version: 1.0\nImplementation-Version: 7.1\nConcord-Plugin-Api: " + api + "\n");
      for (var service : services.entrySet()) {
        add(jar, "META-INF/services/" + service.getKey().getName(), service.getValue().getName());
      }
      for (var type : FaultyPlugin.class.getNestMembers()) {
        var name = type.getName().replace('.', '/') + ".class";
        jar.putNextEntry(new ZipEntry(name));
        try (var in = Objects.requireNonNull(type.getResourceAsStream("/" + name))) {
          in.transferTo(jar);
        }
      }
    }
  }

  private static void add(ZipOutputStream jar, String name, String text) throws IOException {
    jar.putNextEntry(new ZipEntry(name));
    jar.write(text.getBytes(StandardCharsets.UTF_8));
  }

  private static void act(String input) throws Exception {
    switch (input) {
      case "hang" -> {
        try {
          System.setProperty(HANGS, "true");
          new CountDownLatch(1).await();
        } finally {
          System.clearProperty(HANGS);
        }
      }
      case "error" -> throw new StackOverflowError();
      default -> Thread.currentThread().getContextClassLoader().loadClass(input);
    }
  }

  public static final class Logins implements AuthenticatorFactory {
    @Override
    public Authenticator create(PluginSettings settings) {
      return (name, secret) -> {
        act(secret);
        return new LoginVerdict.Accepted(name, Set.of("all"));
      };
    }
  }

  public static final class Values implements WriteValidatorFactory {
    @Override
    public WriteValidator create(PluginSettings settings) {
      return (_, value) -> {
        act(new String(value, StandardCharsets.UTF_8));
        return Optional.empty();
      };
    }
  }

  /// The engine `lsm` under another name.
  public static final class Storage implements EngineProvider {
    private final EngineProvider lsm = Engines.installed().provider("lsm");

    @Override
    public String name() {
      return "third-party";
    }

    @Override
    public boolean durable() {
      return true;
    }

    @Override
    public List<Setting> settings() {
      return lsm.settings();
    }

    @Override
    public Engine open(Env env, String directory, Settings settings) {
      if (Boolean.getBoolean(BROKEN)) {
        throw new IllegalStateException("it is broken");
      }
      return lsm.open(env, directory, settings);
    }

    @Override
    public void destroy(FileSystem files, String directory) {
      lsm.destroy(files, directory);
    }
  }
}
