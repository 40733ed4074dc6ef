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
import io.concordkv.testkit.PluginJar;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// A plugin with an engine, and with logins and a validator that are only listed.
public final class EnginePlugin {
  /// While this system property is set, the engine does not open.
  static final String BROKEN = "engine.plugin.broken";

  private EnginePlugin() {}

  /// Writes the folder of the plugin.
  static void install(Path folder, int api) throws IOException {
    PluginJar.write(
        folder,
        api,
        EnginePlugin.class,
        Map.of(
            AuthenticatorFactory.class,
            Logins.class,
            WriteValidatorFactory.class,
            Values.class,
            EngineProvider.class,
            Storage.class));
  }

  public static final class Logins implements AuthenticatorFactory {
    @Override
    public Authenticator create(PluginSettings settings) {
      return (name, _) -> new LoginVerdict.Accepted(name, Set.of());
    }
  }

  public static final class Values implements WriteValidatorFactory {
    @Override
    public WriteValidator create(PluginSettings settings) {
      return (_, _) -> Optional.empty();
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
