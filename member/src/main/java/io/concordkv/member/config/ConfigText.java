package io.concordkv.member.config;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/// Reads the text of a configuration file, in UTF-8 or with a byte order mark in UTF-16.
public final class ConfigText {
  /// Size limit, which protects against devices and wrong files.
  static final int MAX_BYTES = 1 << 20;

  private ConfigText() {}

  /// Returns the text without its byte order mark.
  ///
  /// @throws ConfigException if the file is missing, too large or no text
  public static String read(String path) {
    var file = Path.of(path);
    byte[] bytes;
    if (Files.isDirectory(file)) {
      throw unreadable(path, "it is a directory");
    }
    try (var in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (NoSuchFileException e) {
      throw unreadable(path, "there is no such file" + folder(file));
    } catch (AccessDeniedException e) {
      throw unreadable(path, "this user may not read it");
    } catch (IOException e) {
      throw unreadable(path, String.valueOf(e.getMessage()));
    }
    if (bytes.length > MAX_BYTES) {
      throw unreadable(path, "it is larger than " + MAX_BYTES + " bytes");
    }
    return decode(path, bytes);
  }

  /// Returns the working directory for messages about relative paths: services and containers
  /// change it.
  private static String folder(Path file) {
    return file.isAbsolute() ? "" : " in " + Path.of("").toAbsolutePath();
  }

  private static String decode(String path, byte[] bytes) {
    var charset = charset(bytes);
    try {
      var text = charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      return text.startsWith("\uFEFF") ? text.substring(1) : text;
    } catch (CharacterCodingException e) {
      throw unreadable(path, "it is not " + charset + " text: save it as UTF-8");
    }
  }

  /// Detects the character set by the byte order mark, which some editors write.
  private static Charset charset(byte[] bytes) {
    int mark = bytes.length < 2 ? 0 : (bytes[0] & 0xff) << 8 | (bytes[1] & 0xff);
    return switch (mark) {
      case 0xfffe -> StandardCharsets.UTF_16LE;
      case 0xfeff -> StandardCharsets.UTF_16BE;
      default -> StandardCharsets.UTF_8;
    };
  }

  private static ConfigException unreadable(String path, String why) {
    return new ConfigException("cannot read the configuration file " + path + ": " + why);
  }
}
