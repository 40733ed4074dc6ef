package io.concordkv.plugin.host;

import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.jar.Attributes;
import java.util.jar.JarFile;

/// The folder of one plugin, with its class loader. Thread-safe. All methods throw
/// [PluginException].
public final class LoadedPlugin {
  /// The version of the interfaces. It rises when they grow.
  public static final int API_VERSION = 4;

  private static final String API = "Concord-Plugin-Api";
  private static final int MAX_CAUSES = 8;

  private final String name;
  private final String version;
  private final PluginClassLoader loader;

  /// Reads the manifests. It runs no code of the plugin.
  LoadedPlugin(String name, Path folder) {
    this.name = name;
    var jars = new ArrayList<URL>();
    var marked = new ArrayList<Attributes>();
    try (var files = Files.list(folder)) {
      for (var file : files.filter(LoadedPlugin::isJar).sorted().toList()) {
        jars.add(file.toUri().toURL());
        var manifest = manifest(file);
        if (manifest.getValue(API) != null) {
          marked.add(manifest);
        }
      }
    } catch (IOException e) {
      throw new PluginException(name, "cannot read " + folder + ": " + e, e);
    }
    if (marked.size() != 1) {
      throw new PluginException(
          name,
          "exactly one jar in %s must have %s in its manifest, but %d have it"
              .formatted(folder, API, marked.size()),
          null);
    }
    var needed = marked.get(0).getValue(API).strip();
    if (!needed.matches("[0-9]{1,9}") || Integer.parseInt(needed) > API_VERSION) {
      throw new PluginException(
          name,
          "%s needs version %s of the plugin API, and this release has %d: upgrade ConcordKV"
              .formatted(folder, needed, API_VERSION),
          null);
    }
    version = Objects.requireNonNullElse(marked.get(0).getValue("Implementation-Version"), "");
    loader = new PluginClassLoader(name, jars.toArray(URL[]::new));
  }

  private static boolean isJar(Path file) {
    var name = file.getFileName().toString().toLowerCase(Locale.ROOT);
    return name.endsWith(".jar") && !name.startsWith(".");
  }

  private Attributes manifest(Path file) {
    try (var jar = new JarFile(file.toFile())) {
      var manifest = jar.getManifest();
      return manifest == null ? new Attributes() : manifest.getMainAttributes();
    } catch (IOException e) {
      throw new PluginException(name, "cannot read " + file + ": " + e, e);
    }
  }

  /// The name of the plugin, which is that of its folder.
  public String name() {
    return name;
  }

  /// The `Implementation-Version` in the manifest, or an empty string if it has none.
  public String version() {
    return version;
  }

  /// Creates all implementations of an interface that the plugin names.
  public <T> List<T> services(Class<T> type) {
    LoadedPlugin.class.getModule().addUses(type);
    return call(
        () -> ServiceLoader.load(type, loader).stream().map(ServiceLoader.Provider::get).toList());
  }

  /// Creates the only implementation of an interface.
  public <T> T factory(Class<T> type) {
    var found = services(type);
    if (found.size() != 1) {
      throw new PluginException(
          name,
          "it must have one %s, and has %d: see concord plugin list"
              .formatted(type.getSimpleName(), found.size()),
          null);
    }
    return found.get(0);
  }

  /// Runs code of the plugin that has no result, on this thread and with its context class loader.
  public void run(Runnable code) {
    call(Executors.callable(code));
  }

  /// Runs code of the plugin on this thread, with its context class loader.
  public <T> T call(Callable<T> code) {
    var thread = Thread.currentThread();
    var before = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      return code.call();
    } catch (PluginException | OutOfMemoryError e) {
      throw e;
    } catch (InterruptedException e) {
      thread.interrupt();
      throw new PluginException(name, "it was interrupted", e);
    } catch (Exception | Error e) {
      // A plugin has no state of a node. Its errors, such as a missing class, concern this call.
      boolean forUsers = e instanceof IllegalArgumentException && e.getMessage() != null;
      throw new PluginException(name, forUsers ? String.valueOf(e.getMessage()) : withCauses(e), e);
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  /// Libraries often have the reason only in a cause.
  private static String withCauses(Throwable failure) {
    var text = new StringBuilder(failure.toString());
    var cause = failure.getCause();
    for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
      if (text.indexOf(Objects.requireNonNullElse(cause.getMessage(), cause.toString())) < 0) {
        text.append(": ").append(cause);
      }
    }
    return text.toString();
  }
}
