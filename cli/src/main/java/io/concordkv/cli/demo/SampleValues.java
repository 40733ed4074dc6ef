package io.concordkv.cli.demo;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.UUID;

/// The keys and values of the sample shop. Each value depends on its arguments alone.
final class SampleValues {
  static final List<String> SERVICES =
      List.of("catalog", "checkout", "gateway", "payments", "search", "shipping");
  static final List<String> STAGES = List.of("production", "staging");
  static final List<String> FLAGS =
      List.of("express-delivery", "gift-cards", "new-checkout", "saved-carts", "search-ranking");
  static final int PRODUCTS = 120;
  static final int SESSIONS = 600;
  static final int ORDERS = 400;

  private SampleValues() {}

  static String settingsKey(String stage, String service) {
    return "/config/" + stage + "/" + service + "/settings.json";
  }

  static String settings(String stage, String service, int version) {
    return String.format(
        Locale.ROOT,
        """
        {
          "service": "%s",
          "release": "2.%d.0",
          "http": {
            "port": 8080,
            "timeoutMillis": %d,
            "retry": { "attempts": %d, "backoff": "exponential" }
          },
          "database": {
            "url": "postgres://db.%s.example:5432/%s",
            "pool": { "min": 2, "max": %d }
          },
          "log": { "level": "%s", "format": "json" }
        }
        """,
        service,
        version,
        500 + 250 * (version % 5),
        2 + version / 3 % 3,
        stage,
        service,
        10 + 5 * (version / 2 % 4),
        version % 4 == 3 ? "debug" : "info");
  }

  static String scalingKey(String stage, String service) {
    return "/config/" + stage + "/" + service + "/scaling.yaml";
  }

  static String scaling(String service, int version) {
    return String.format(
        Locale.ROOT,
        """
        # Limits of the service %s
        replicas:
          min: %d
          max: %d
        resources:
          cpu: 500m
          memory: %dMi
        zones:
          - a
          - b
          - c
        """,
        service,
        2 + version / 3 % 2,
        6 + 2 * (version % 4),
        256 << (version / 2 % 3));
  }

  static String flagKey(String flag) {
    return "/config/features/" + flag;
  }

  static String flag(int percent) {
    return "{\"enabled\": " + (percent > 0) + ", \"rolloutPercent\": " + percent + "}";
  }

  static String instanceKey(String service, int instance) {
    return "/services/" + service + "/" + service + "-" + instance;
  }

  static String instance(String service, int instance) {
    return String.format(
        Locale.ROOT,
        "{\"address\": \"192.0.2.%d:8080\", \"zone\": \"%s\", \"weight\": 100}",
        10 * (SERVICES.indexOf(service) + 1) + instance,
        zone(instance));
  }

  static String zone(int number) {
    return Character.toString('a' + number % 3);
  }

  static String product(int number) {
    return "sku-" + (1000 + number);
  }

  static String stockKey(int product) {
    return "stock/" + product(product);
  }

  /// The keys repeat, so the data stays small.
  static String orderKey(int number) {
    return "order/" + (10_000 + number % ORDERS);
  }

  static String order(int product, int quantity) {
    return "{\"product\": \""
        + product(product)
        + "\", \"quantity\": "
        + quantity
        + ", \"state\": \"paid\"}";
  }

  static String sessionKey(int number) {
    return "session/" + id("session" + number).substring(0, 8);
  }

  static String session(int product) {
    return "{\"page\": \"/products/" + product(product) + "\", \"cartItems\": " + product % 4 + "}";
  }

  static String id(String name) {
    return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).toString();
  }
}
