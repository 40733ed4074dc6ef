package io.concordkv.server.grpc;

import io.grpc.InternalMetadata;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Converts the headers of HTTP/2 into the metadata of a call, and metadata and statuses back.
final class CallHeaders {
  static final AsciiString TIMEOUT = AsciiString.cached("grpc-timeout");
  static final AsciiString ENCODING = AsciiString.cached("grpc-encoding");

  private static final AsciiString ACCEPTED = AsciiString.cached("grpc-accept-encoding");
  private static final AsciiString STATUS = AsciiString.cached("grpc-status");
  private static final AsciiString MESSAGE = AsciiString.cached("grpc-message");
  private static final AsciiString GRPC = AsciiString.cached("application/grpc");
  private static final AsciiString GZIP = AsciiString.cached("gzip");
  private static final AsciiString BINARY = AsciiString.cached("-bin");

  /// Only the transport sends these. Metadata from another member may have them, too.
  private static final Set<AsciiString> RESERVED =
      Set.of(
          HttpHeaderNames.CONTENT_TYPE,
          HttpHeaderNames.CONTENT_LENGTH,
          HttpHeaderNames.TE,
          ENCODING,
          ACCEPTED,
          STATUS,
          MESSAGE);

  /// Each value takes memory, even an empty one.
  private static final int MAX_JOINED_VALUES = 8;

  /// After this number of names and values, none may be joined. HPACK repeats a header in one byte.
  private static final int MAX_PARTS_BEFORE_JOIN = 2000;

  private static final int MAX_TIMEOUT_DIGITS = 8;
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private static final Http2Headers SUCCESS =
      ReadOnlyHttp2Headers.trailers(false, STATUS, AsciiString.cached("0"));

  private CallHeaders() {}

  /// Whether a content type that begins with `application/grpc` is that of gRPC. That of gRPC-Web
  /// is not.
  static boolean isGrpc(CharSequence type) {
    return type.length() == GRPC.length() || "+;".indexOf(type.charAt(GRPC.length())) >= 0;
  }

  /// The metadata of a request. It shares the bytes of `headers`.
  static Metadata metadata(Http2Headers headers) throws StatusException {
    var parts = new ArrayList<byte[]>(2 * headers.size());
    for (var header : headers) {
      var name = AsciiString.of(header.getKey());
      if (name.byteAt(0) == ':'
          || name.equals(HttpHeaderNames.TE)
          || name.equals(HttpHeaderNames.HOST)) {
        continue;
      }
      if (name.endsWith(BINARY)) {
        addBinary(parts, name, header.getValue().toString());
      } else {
        parts.add(bytes(name));
        parts.add(bytes(AsciiString.of(header.getValue())));
      }
    }
    return InternalMetadata.newMetadata(parts.toArray(new byte[0][]));
  }

  private static byte[] bytes(AsciiString text) {
    return text.isEntireArrayUsed() ? text.array() : text.toByteArray();
  }

  /// A proxy may join the values of one name with commas.
  private static void addBinary(List<byte[]> parts, AsciiString name, String joined)
      throws StatusException {
    int most = parts.size() > MAX_PARTS_BEFORE_JOIN ? 1 : MAX_JOINED_VALUES;
    var values = joined.split(",", most + 1);
    if (values.length > most) {
      throw malformed("binary metadata: " + shown(name) + " has too many values");
    }
    for (var value : values) {
      parts.add(bytes(name));
      parts.add(decode(name, value.strip()));
    }
  }

  private static byte[] decode(AsciiString name, String value) throws StatusException {
    try {
      return Base64.getDecoder().decode(value);
    } catch (IllegalArgumentException e) {
      throw malformed("binary metadata: the value of " + shown(name) + " is not Base64");
    }
  }

  /// The value of `grpc-timeout`; [Long#MAX_VALUE] for a longer time.
  static long timeoutNanos(CharSequence text) throws StatusException {
    int digits = text.length() - 1;
    var unit = digits < 1 || digits > MAX_TIMEOUT_DIGITS ? null : unit(text.charAt(digits));
    long count = 0;
    for (int i = 0; unit != null && i < digits; i++) {
      int digit = text.charAt(i) - '0';
      unit = digit < 0 || digit > 9 ? null : unit;
      count = 10 * count + digit;
    }
    if (unit == null) {
      throw malformed("grpc-timeout: " + shown(text) + " is not up to 8 digits with a unit");
    }
    return unit.toNanos(count);
  }

  private static @Nullable TimeUnit unit(char letter) {
    return switch (letter) {
      case 'H' -> TimeUnit.HOURS;
      case 'M' -> TimeUnit.MINUTES;
      case 'S' -> TimeUnit.SECONDS;
      case 'm' -> TimeUnit.MILLISECONDS;
      case 'u' -> TimeUnit.MICROSECONDS;
      case 'n' -> TimeUnit.NANOSECONDS;
      default -> null;
    };
  }

  /// Whether the value of `grpc-encoding` says that requests may be compressed.
  static boolean isGzip(@Nullable CharSequence encoding) throws StatusException {
    if (encoding == null || AsciiString.contentEquals("identity", encoding)) {
      return false;
    } else if (GZIP.contentEquals(encoding)) {
      return true;
    }
    throw Status.UNIMPLEMENTED
        .withDescription("grpc: Decompressor is not installed for grpc-encoding " + shown(encoding))
        .asException();
  }

  private static StatusException malformed(String what) {
    return Status.INTERNAL.withDescription("malformed " + what).asException();
  }

  /// The start of a text from a client, in quotes.
  static String shown(CharSequence text) {
    return "\"" + text.subSequence(0, Math.min(text.length(), 100)) + "\"";
  }

  /// The headers before the first response.
  static Http2Headers response(Metadata metadata) {
    return headers(HttpResponseStatus.OK, fields(metadata));
  }

  /// The trailers that follow [#response].
  static Http2Headers trailers(Status status, Metadata metadata) {
    if (status.isOk()
        && status.getDescription() == null
        && InternalMetadata.headerCount(metadata) == 0) {
      return SUCCESS;
    }
    return ReadOnlyHttp2Headers.trailers(
        false, withStatus(fields(metadata), status).toArray(new AsciiString[0]));
  }

  /// The whole response of a call without responses.
  static Http2Headers trailersOnly(HttpResponseStatus http, Status status, Metadata metadata) {
    var fields = withStatus(fields(metadata), status);
    if (status.getCode() == Status.Code.UNIMPLEMENTED) {
      fields.addAll(List.of(ACCEPTED, GZIP));
    }
    return headers(http, fields);
  }

  private static Http2Headers headers(HttpResponseStatus http, List<AsciiString> fields) {
    fields.add(HttpHeaderNames.CONTENT_TYPE);
    fields.add(GRPC);
    return ReadOnlyHttp2Headers.serverHeaders(
        false, http.codeAsText(), fields.toArray(new AsciiString[0]));
  }

  /// Alternating names and values. A value that HTTP/2 forbids is left out: a client would end the
  /// whole connection for it.
  private static List<AsciiString> fields(Metadata metadata) {
    var parts = InternalMetadata.serialize(metadata);
    var fields = new ArrayList<AsciiString>(parts.length + 2);
    for (int i = 0; i < parts.length; i += 2) {
      var name = new AsciiString(parts[i], false);
      var value =
          name.endsWith(BINARY)
              ? Base64.getEncoder().withoutPadding().encode(parts[i + 1])
              : parts[i + 1];
      if (!RESERVED.contains(name) && isPrintable(value)) {
        fields.add(name);
        fields.add(new AsciiString(value, false));
      }
    }
    return fields;
  }

  private static boolean isPrintable(byte[] value) {
    for (byte each : value) {
      if (!isPrintable(each)) {
        return false;
      }
    }
    return true;
  }

  private static boolean isPrintable(byte each) {
    return each >= ' ' && each <= '~';
  }

  private static List<AsciiString> withStatus(List<AsciiString> fields, Status status) {
    fields.add(STATUS);
    fields.add(AsciiString.of(Integer.toString(status.getCode().value())));
    if (status.getDescription() != null) {
      fields.add(MESSAGE);
      fields.add(percentEncoded(status.getDescription()));
    }
    return fields;
  }

  /// HTTP/2 forbids a blank at the start and the end of a value.
  private static AsciiString percentEncoded(String text) {
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    var encoded = new StringBuilder(bytes.length);
    for (int i = 0; i < bytes.length; i++) {
      boolean outerBlank = bytes[i] == ' ' && (i == 0 || i == bytes.length - 1);
      if (isPrintable(bytes[i]) && bytes[i] != '%' && !outerBlank) {
        encoded.append((char) bytes[i]);
      } else {
        encoded.append('%').append(HEX.toHexDigits(bytes[i]));
      }
    }
    return new AsciiString(encoded);
  }
}
