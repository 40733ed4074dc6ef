package io.concordkv.tls.context;

import io.concordkv.tls.TlsException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// The content of a PEM file. Text outside of the blocks is ignored.
///
/// @param path the path as the user wrote it, for messages
@SuppressWarnings("ArrayRecordComponent") // compared by TlsContext only
record PemFile(String path, byte[] bytes) {
  /// Size limit, which protects against devices and wrong files. The lists of all public
  /// authorities have less than 1 MiB; a revocation list may be larger.
  static final int MAX_BYTES = 64 << 20;

  private static final String BEGIN = "-----BEGIN ";
  private static final String END = "-----END ";

  /// The next block follows in the same line if files without a final line end were joined.
  private static final Pattern END_LINE = Pattern.compile(END + "[A-Z0-9 ]+-----");

  /// One block of a PEM file.
  ///
  /// @param type the words after BEGIN
  /// @param encrypted whether a password protects the block
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Block(String type, byte[] der, boolean encrypted) {
    boolean isCertificate() {
      return type.equals("CERTIFICATE") || type.equals("X509 CERTIFICATE");
    }

    boolean isKey() {
      return type.endsWith("PRIVATE KEY");
    }
  }

  /// @throws TlsException if the file is not readable
  static PemFile read(String path) {
    var file = Path.of(path);
    if (Files.isDirectory(file)) {
      throw unreadable(path, "it is a directory: name the file in it");
    }
    try (var in = Files.newInputStream(file)) {
      var bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw unreadable(path, "it is larger than 64 MiB, so it is not a PEM file");
      }
      return new PemFile(path, bytes);
    } catch (NoSuchFileException e) {
      var folder = file.isAbsolute() ? "" : " in " + Path.of("").toAbsolutePath();
      throw unreadable(path, "there is no such file" + folder + ": check the path");
    } catch (AccessDeniedException e) {
      throw unreadable(
          path,
          "the user %s may not read it: change its owner or its permissions"
              .formatted(System.getProperty("user.name")));
    } catch (IOException e) {
      throw unreadable(path, String.valueOf(e.getMessage()));
    }
  }

  private static TlsException unreadable(String path, String why) {
    return new TlsException("cannot read " + path + ": " + why);
  }

  /// Returns all blocks in their order.
  ///
  /// @throws TlsException if a block is damaged
  List<Block> blocks() {
    var blocks = new ArrayList<Block>();
    String type = null;
    boolean encrypted = false;
    var body = new StringBuilder();
    var content = new String(bytes, StandardCharsets.ISO_8859_1);
    for (var line : END_LINE.matcher(content).replaceAll("$0\n").lines().toList()) {
      var text = line.strip();
      if (type == null) {
        type = typeOf(text);
        encrypted = type != null && type.startsWith("ENCRYPTED");
        body.setLength(0);
      } else if (text.startsWith(END)) {
        blocks.add(new Block(type, decode(type, body.toString()), encrypted));
        type = null;
      } else if (text.indexOf(':') >= 0) {
        encrypted |= text.startsWith("Proc-Type:") && text.contains("ENCRYPTED");
      } else if (!text.startsWith("-")) {
        body.append(text);
      } else {
        throw damaged(type, "it has no end");
      }
    }
    if (type != null) {
      throw damaged(type, "it has no end");
    }
    return blocks;
  }

  /// Returns the type of the block that begins with this line. A byte order mark may precede it.
  private static @Nullable String typeOf(String line) {
    int begin = line.indexOf(BEGIN);
    boolean first = begin == 0 || (begin == 3 && line.startsWith("\u00EF\u00BB\u00BF"));
    return first && line.endsWith("-----")
        ? line.substring(begin + BEGIN.length(), line.length() - 5)
        : null;
  }

  private byte[] decode(String type, String body) {
    try {
      return Base64.getDecoder().decode(body.replaceAll("\\s", ""));
    } catch (IllegalArgumentException e) {
      throw damaged(type, "it is not Base64");
    }
  }

  private TlsException damaged(String type, String why) {
    return new TlsException(
        "the block %s in %s is damaged: %s. Copy the file again".formatted(type, path, why));
  }

  /// Describes the content of a file that lacks the expected block.
  String found() {
    var types = blocks().stream().map(Block::type).distinct().toList();
    if (!types.isEmpty()) {
      return "it has " + String.join(", ", types);
    }
    return bytes.length > 0 && bytes[0] == 0x30
        ? "it is binary (DER): convert it with openssl"
        : "it has no PEM block";
  }
}
