package io.concordkv.cli.plugin;

import io.concordkv.plugin.Authenticator;
import io.concordkv.plugin.AuthenticatorFactory;
import io.concordkv.plugin.LoginVerdict;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.WriteValidator;
import io.concordkv.plugin.WriteValidatorFactory;
import io.concordkv.testkit.PluginJar;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;

/// A plugin whose input says how it fails.
public final class FaultyPlugin {
  /// Set while a call hangs. The plugin has its own copy of each static field.
  static final String HANGS = "faulty.plugin.hangs";

  private FaultyPlugin() {}

  /// Writes the folder of the plugin.
  static void install(Path folder, int api) throws IOException {
    PluginJar.write(
        folder,
        api,
        FaultyPlugin.class,
        Map.of(
            AuthenticatorFactory.class, Logins.class, WriteValidatorFactory.class, Values.class));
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
}
