package io.concordkv.server.http;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;

/// An HTTP response.
public record HttpAnswer(int status, Bytes body, Map<String, String> headers) {
  static final String TEXT = "text/plain; charset=utf-8";

  public HttpAnswer {
    headers = new LinkedHashMap<>(headers);
  }

  static HttpAnswer of(int status, String body, Map<String, String> headers) {
    return new HttpAnswer(status, Bytes.wrap(body.getBytes(StandardCharsets.UTF_8)), headers);
  }

  static HttpAnswer empty() {
    return of(200, "", Map.of());
  }

  static HttpAnswer text(String body) {
    return of(200, body, Map.of("Content-Type", TEXT));
  }

  static HttpAnswer json(String body) {
    return of(200, body, Map.of("Content-Type", "application/json"));
  }

  /// An error response in the format of Go's `http.Error`: the text and a line feed.
  public static HttpAnswer error(int status, String text) {
    return of(status, text + "\n", Map.of("Content-Type", TEXT));
  }

  /// An error response whose text is its status.
  static HttpAnswer of(HttpResponseStatus status) {
    return error(status.code(), status.toString());
  }

  static HttpAnswer notFound() {
    return error(404, "404 page not found");
  }

  static HttpAnswer onlyGet() {
    return error(405, "Method Not Allowed").with("Allow", "GET");
  }

  /// The response to a body that exceeds the limit for the gateway.
  static HttpAnswer tooLarge(long limitBytes) {
    return error(
        413,
        "concordkv: the bodies of requests exceed their limit, which is "
            + limitBytes
            + " bytes for one request: send smaller ones");
  }

  /// The response to a request that does not fit into the memory for arriving ones.
  static HttpAnswer tooManyRequests() {
    return error(429, ErrorCode.TOO_MANY_REQUESTS.message());
  }

  HttpAnswer with(String header, String value) {
    var more = new LinkedHashMap<>(headers);
    more.put(header, value);
    return new HttpAnswer(status, body, more);
  }
}
