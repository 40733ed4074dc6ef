package io.concordkv.testkit;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/// Packs classes of a test into the jar of a plugin, whose version is 7.1.
public final class PluginJar {
  private PluginJar() {}

  /// Writes `plugin.jar` into `folder`, which it creates.
  ///
  /// @param api the version of the plugin API that the manifest demands
  /// @param host the jar has this class and its nested ones
  /// @param services the implementation of each interface
  public static void write(Path folder, int api, Class<?> host, Map<Class<?>, Class<?>> services)
      throws IOException {
    var file = Files.createDirectories(folder).resolve("plugin.jar");
    try (var jar = new ZipOutputStream(Files.newOutputStream(file))) {
      add(
          jar,
          "META-INF/MANIFEST.MF",
          "Manifest-Version: 1.0\nImplementation-Version: 7.1\nConcord-Plugin-Api: " + api + "\n");
      for (var service : services.entrySet()) {
        add(jar, "META-INF/services/" + service.getKey().getName(), service.getValue().getName());
      }
      for (var type : host.getNestMembers()) {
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
}
