package io.concordkv.edge.gateway;

import com.google.protobuf.MessageOrBuilder;
import com.google.protobuf.util.JsonFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Writes responses as JSON. A large response leaves in parts, so that its text never is in memory
/// as a whole.
final class JsonAnswer implements Appendable {
  private static final int PART_CHARS = 64 << 10;
  private static final String HTML_CHARACTERS = "<>&='";
  private static final List<String> HTML_ESCAPES =
      List.of("\\u003c", "\\u003e", "\\u0026", "\\u003d", "\\u0027");
  private static final Map<String, String> HEADERS = new TreeMap<>();
  private static final JsonFormat.Printer PRINTER =
      JsonFormat.printer().preservingProtoFieldNames().omittingInsignificantWhitespace();

  static {
    HEADERS.put("Content-Type", "application/json");
    HEADERS.put("Grpc-Metadata-Content-Type", "application/grpc");
  }

  private final GatewayResponse response;
  private final StringBuilder part = new StringBuilder();

  /// Whether a part has been sent, so that the HTTP status can no longer change.
  private boolean started;

  JsonAnswer(GatewayResponse response) {
    this.response = response;
  }

  /// Sends the only response.
  void only(Object message) throws IOException {
    PRINTER.appendTo((MessageOrBuilder) message, this);
    if (started) {
      flush();
      response.finish();
    } else {
      response.answer(200, HEADERS, bytes());
    }
  }

  /// Sends the next response of a stream, as a line.
  void next(Object message) throws IOException {
    append("{\"result\":");
    PRINTER.appendTo((MessageOrBuilder) message, this);
    append("}\n");
    flush();
  }

  /// Whether the response has started, so that its status is fixed.
  boolean started() {
    return started;
  }

  void flush() throws IOException {
    if (!started) {
      started = true;
      response.start(200, HEADERS);
    }
    if (!part.isEmpty() && !response.send(bytes())) {
      throw new IOException("the client has left");
    }
  }

  private byte[] bytes() {
    var bytes = part.toString().getBytes(StandardCharsets.UTF_8);
    part.setLength(0);
    return bytes;
  }

  @Override
  public Appendable append(CharSequence text) throws IOException {
    if (text instanceof String string && string.contains("\\u00")) {
      appendPlain(string);
    } else {
      part.append(text);
    }
    return sendFull();
  }

  /// Removes the escapes that only HTML needs, because etcd has none. `text` is a complete token.
  private void appendPlain(String text) {
    int from = 0;
    for (int escape = text.indexOf('\\'); escape >= 0; escape = text.indexOf('\\', from)) {
      part.append(text, from, escape);
      int end = Math.min(text.length(), escape + (text.startsWith("u", escape + 1) ? 6 : 2));
      var code = text.substring(escape, end);
      int known = HTML_ESCAPES.indexOf(code);
      part.append(known < 0 ? code : String.valueOf(HTML_CHARACTERS.charAt(known)));
      from = end;
    }
    part.append(text, from, text.length());
  }

  @Override
  public Appendable append(CharSequence text, int start, int end) throws IOException {
    part.append(text, start, end);
    return sendFull();
  }

  @Override
  public Appendable append(char character) throws IOException {
    part.append(character);
    return sendFull();
  }

  private Appendable sendFull() throws IOException {
    if (part.length() >= PART_CHARS) {
      flush();
    }
    return this;
  }
}
