package io.concordkv.server.http;

import io.concordkv.base.Bytes;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves the files of the web console from the folder `console` of the class path.
///
/// A file is read and compressed for its first request, and all responses share that copy. So the
/// size of the folder bounds the memory, and a console that is never opened has none.
final class ConsoleFiles {
  static final String PATH = "/console/";

  private static final Logger LOG = LoggerFactory.getLogger(ConsoleFiles.class);

  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "txt", "text/plain; charset=utf-8",
          "svg", "image/svg+xml",
          "png", "image/png");

  /// A name without `..` and without other spellings of the same file.
  private static final Pattern NAME = Pattern.compile("([\\w-]+[./]){1,8}\\w+");

  /// The bundler ends a name with the hash of the content, so such a file never changes.
  private static final Pattern HASHED = Pattern.compile(".*-[A-Z0-9]{8}\\.\\w+");

  private static final Pattern GZIP =
      Pattern.compile("(?i)(^|[ ,])gzip(?! *; *q=0(\\.0*)? *(,|$)) *([,;]|$)");

  private record Encodings(HttpAnswer plain, HttpAnswer gzip) {}

  private final Map<String, Encodings> files = new ConcurrentHashMap<>();

  /// @param path begins with [#PATH]
  void answer(HttpMessage request, String path, Consumer<HttpAnswer> then) {
    var name = path.equals(PATH) ? "index.html" : path.substring(PATH.length());
    var type = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
    if (type == null || !NAME.matcher(name).matches()) {
      then.accept(HttpAnswer.notFound());
    } else if (!request.method().equals(HttpMethod.GET)
        && !request.method().equals(HttpMethod.HEAD)) {
      then.accept(HttpAnswer.onlyGet().with("Allow", "GET, HEAD"));
    } else {
      boolean gzip =
          GZIP.matcher(request.headers().get(HttpHeaderNames.ACCEPT_ENCODING, "")).find();
      // The thread of the connection must not wait for the disk.
      var _ =
          Thread.startVirtualThread(() -> {
            var file = files.computeIfAbsent(name, _ -> read(name, type));
            then.accept(file == null ? HttpAnswer.notFound() : gzip ? file.gzip : file.plain);
          });
    }
  }

  private static @Nullable Encodings read(String name, String type) {
    try (var in = ConsoleFiles.class.getResourceAsStream(PATH + name)) {
      if (in == null) {
        return null;
      }
      var content = in.readAllBytes();
      var compressed = new ByteArrayOutputStream();
      try (var out = new GZIPOutputStream(compressed)) {
        out.write(content);
      }
      var headers =
          Map.of(
              "Content-Type",
              type,
              "Cache-Control",
              HASHED.matcher(name).matches() ? "max-age=31536000, immutable" : "no-cache",
              "Vary",
              "Accept-Encoding",
              "Referrer-Policy",
              "no-referrer");
      return new Encodings(
          new HttpAnswer(200, Bytes.wrap(content), headers),
          new HttpAnswer(200, Bytes.wrap(compressed.toByteArray()), headers)
              .with("Content-Encoding", "gzip"));
    } catch (IOException e) {
      LOG.warn("cannot read a file of the console name={}", name, e);
      return null;
    }
  }
}
