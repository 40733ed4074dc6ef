package io.concordkv.cli.backup;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// An S3 server on loopback with one text object and conditional writes.
final class ConditionalS3Server implements AutoCloseable {
  private final HttpServer server;
  private final int refusal;
  private @Nullable String content;
  private @Nullable String rival;

  /// @param refusal the status for each write with a condition; 0: it evaluates them
  ConditionalS3Server(int refusal) throws IOException {
    this.refusal = refusal;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::handle);
    server.start();
  }

  String url() {
    return "s3://bucket?region=us-east-1&endpoint=http://127.0.0.1:"
        + server.getAddress().getPort();
  }

  /// Lets another writer win the race against the next write.
  synchronized void writeBeforeNextPut(String text) {
    rival = text;
  }

  private synchronized void handle(HttpExchange call) throws IOException {
    var body = new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    if (call.getRequestMethod().equals("PUT")) {
      respond(call, put(call, body), "");
    } else if (content == null) {
      respond(call, 404, "<Error><Code>NoSuchKey</Code></Error>");
    } else {
      call.getResponseHeaders().add("ETag", entityTag());
      respond(call, 200, content);
    }
  }

  private int put(HttpExchange call, String body) {
    content = rival == null ? content : rival;
    rival = null;
    var match = call.getRequestHeaders().getFirst("If-Match");
    boolean creates = call.getRequestHeaders().containsKey("If-None-Match");
    if (refusal != 0 && (creates || match != null)) {
      return refusal;
    } else if ((creates && content != null) || (match != null && !match.equals(entityTag()))) {
      return 412;
    }
    // A signed body has the size and the signature of its chunk in the first line.
    content = body.contains("chunk-signature") ? body.lines().toList().get(1) : body;
    return 200;
  }

  private String entityTag() {
    return "\"" + content + "\"";
  }

  private static void respond(HttpExchange call, int status, String text) throws IOException {
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    call.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
    call.getResponseBody().write(bytes);
    call.close();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
