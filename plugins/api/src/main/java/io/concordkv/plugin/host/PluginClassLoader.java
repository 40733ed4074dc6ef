package io.concordkv.plugin.host;

import java.net.URL;
import java.net.URLClassLoader;
import java.util.regex.Pattern;

/// Shows a plugin the JDK, the API and its own jars, but no other library of this process.
final class PluginClassLoader extends URLClassLoader {
  /// The classes of the process, even if the plugin has a copy.
  private static final Pattern SHARED =
      Pattern.compile(
          "io\\.concordkv\\.(plugin\\.[^.]+|(base|storage\\.engine)\\..+)|org\\.slf4j\\..+");

  static {
    registerAsParallelCapable();
  }

  PluginClassLoader(String name, URL[] jars) {
    // An embedded store finds this name in the stack trace of a failed engine.
    super("plugin " + name, jars, getPlatformClassLoader());
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    if (SHARED.matcher(name).matches()) {
      try {
        return PluginClassLoader.class.getClassLoader().loadClass(name);
      } catch (ClassNotFoundException absent) {
        // A program with an embedded store may lack SLF4J; the plugin may have it.
      }
    }
    synchronized (getClassLoadingLock(name)) {
      var found = super.loadClass(name, resolve);
      // In a modular program, the parent also finds the libraries on the module path.
      boolean isShadowed =
          getSystemClassLoader().equals(found.getClassLoader())
              && findResource(name.replace('.', '/') + ".class") != null;
      return isShadowed ? findClass(name) : found;
    }
  }
}
