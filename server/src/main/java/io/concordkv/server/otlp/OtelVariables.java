package io.concordkv.server.otlp;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;

/// The variables of OpenTelemetry. Each is a list such as `a=1,b=x%20y`.
record OtelVariables(Map<String, String> environment) {
  /// The headers of each export, such as a login.
  Map<String, String> headers() {
    var ofTraces = pairs("OTEL_EXPORTER_OTLP_TRACES_HEADERS");
    return ofTraces.isEmpty() ? pairs("OTEL_EXPORTER_OTLP_HEADERS") : ofTraces;
  }

  Map<String, String> resourceAttributes() {
    return pairs("OTEL_RESOURCE_ATTRIBUTES");
  }

  private Map<String, String> pairs(String variable) {
    var pairs = new LinkedHashMap<String, String>();
    for (var entry : environment.getOrDefault(variable, "").split(",")) {
      var parts = entry.split("=", 2);
      if (parts.length == 2
          && !parts[0].isBlank()
          && !parts[1].matches("(?s).*%(?!\\p{XDigit}{2}).*")) {
        var value = URLDecoder.decode(parts[1].strip().replace("+", "%2B"), StandardCharsets.UTF_8);
        pairs.put(parts[0].strip(), value);
      } else if (!entry.isBlank()) {
        // The entry may be a secret.
        throw new IllegalArgumentException(
            variable
                + " must be a list such as a=1,b=2. Write a comma in a value as %2C, and a percent sign as %25");
      }
    }
    return pairs;
  }
}
