package io.concordkv.member.config;

import io.concordkv.base.text.FileText;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/// Reads the text of a configuration file, as [FileText].
public final class ConfigText {
  /// Size limit, which protects against devices and wrong files.
  static final int MAX_BYTES = 1 << 20;

  private ConfigText() {}

  /// Returns the text without its byte order mark.
  ///
  /// @throws ConfigException if the file is missing, too large or no text
  public static String read(String path) {
    var file = Path.of(path);
    if (Files.isDirectory(file)) {
      throw unreadable(path, "it is a directory");
    }
    try (var in = Files.newInputStream(file)) {
      var bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw unreadable(path, "it is larger than " + MAX_BYTES + " bytes");
      }
      return FileText.decode(bytes);
    } catch (NoSuchFileException e) {
      throw unreadable(path, "there is no such file" + folder(file));
    } catch (AccessDeniedException e) {
      throw unreadable(path, "this user may not read it");
    } catch (IOException e) {
      throw unreadable(path, String.valueOf(e.getMessage()));
    }
  }

  /// Returns the working directory for messages about relative paths: services and containers
  /// change it.
  private static String folder(Path file) {
    return file.isAbsolute() ? "" : " in " + Path.of("").toAbsolutePath();
  }

  private static ConfigException unreadable(String path, String why) {
    return new ConfigException("cannot read the configuration file " + path + ": " + why);
  }
}
