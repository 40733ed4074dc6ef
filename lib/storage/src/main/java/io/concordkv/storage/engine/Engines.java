package io.concordkv.storage.engine;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.TreeMap;

/// The available engines by name.
public final class Engines {
  private static final Map<String, EngineProvider> REGISTERED =
      Collections.synchronizedMap(new TreeMap<>());

  private final Map<String, EngineProvider> providers = new TreeMap<>();

  /// Offers only these providers; [#installed()] discovers all of them.
  ///
  /// @throws IllegalArgumentException if two have the same name
  public Engines(Iterable<EngineProvider> providers) {
    for (var provider : providers) {
      var other = this.providers.put(provider.name(), provider);
      if (other != null) {
        throw new IllegalArgumentException(
            "two engines are called " + provider.name() + ": " + other + " and " + provider);
      }
    }
  }

  /// The built-in engines, those of all other jars on the class path, and the registered ones.
  public static Engines installed() {
    var engines = onClassPath();
    REGISTERED.forEach(engines.providers::put);
    return engines;
  }

  private static Engines onClassPath() {
    return new Engines(ServiceLoader.load(EngineProvider.class, Engines.class.getClassLoader()));
  }

  /// Adds the engine of a plugin to [#installed], for the whole process. Any thread may call it.
  ///
  /// @throws IllegalArgumentException if another engine has its name
  public static void register(EngineProvider provider) {
    var other = onClassPath().providers.get(provider.name());
    if (other == null) {
      other = REGISTERED.putIfAbsent(provider.name(), provider);
    }
    if (other != null && !other.getClass().getName().equals(provider.getClass().getName())) {
      throw new IllegalArgumentException("another engine is called " + provider.name());
    }
  }

  /// Undoes [#register]. Close the stores of the engine first.
  public static void unregister(String name) {
    REGISTERED.remove(name);
  }

  /// The names that [#open] accepts, sorted.
  public List<String> names() {
    return List.copyOf(providers.keySet());
  }

  /// The provider of an engine. An unknown name is a [ConcordException] with
  /// [ErrorCode#UNKNOWN_ENGINE] that lists the known ones.
  public EngineProvider provider(String name) {
    var provider = providers.get(name);
    if (provider == null) {
      throw new ConcordException(
          ErrorCode.UNKNOWN_ENGINE,
          "there is no engine '" + name + "': there are " + String.join(", ", names()));
    }
    return provider;
  }

  /// Opens or creates an engine in `directory`, which no other component may use. Blocks.
  ///
  /// @param settings by name, in the format of [Setting.Kind]; missing ones have their defaults
  public Engine open(Env env, String name, String directory, Map<String, String> settings) {
    var provider = provider(name);
    return provider.open(env, directory, Settings.parse(name, provider.settings(), settings));
  }

  /// Removes all files of a closed engine from `directory`. Blocks.
  public void destroy(FileSystem files, String name, String directory) {
    provider(name).destroy(files, directory);
  }
}
