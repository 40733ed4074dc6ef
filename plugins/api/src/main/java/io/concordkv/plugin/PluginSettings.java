package io.concordkv.plugin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/// The settings of one use of a plugin. The methods throw [IllegalArgumentException] with a message
/// for users. An empty value counts as missing.
public final class PluginSettings {
  private final Map<String, String> values;

  /// Copies the settings. Plugins receive an instance, and need this constructor only in tests.
  public PluginSettings(Map<String, String> values) {
    this.values = Collections.unmodifiableMap(new TreeMap<>(values));
  }

  /// All settings, sorted by name.
  public Map<String, String> asMap() {
    return values;
  }

  /// Refuses settings with other names, so that a misspelled one is noticed.
  public void allowOnly(String... names) {
    for (var name : values.keySet()) {
      if (!List.of(names).contains(name)) {
        throw new IllegalArgumentException(
            "there is no setting %s; the settings are %s".formatted(name, List.of(names)));
      }
    }
  }

  /// Returns the value of a mandatory setting.
  ///
  /// @throws IllegalArgumentException if it is missing or empty
  public String required(String name) {
    var value = text(name, "");
    if (value.isEmpty()) {
      throw new IllegalArgumentException("the setting " + name + " is missing");
    }
    return value;
  }

  /// Returns the value of a setting, or `otherwise` if it is missing or empty.
  public String text(String name, String otherwise) {
    var value = values.getOrDefault(name, "");
    return value.isEmpty() ? otherwise : value;
  }

  /// A setting that is `true` or `false`; false if it is missing. Since version 2 of the API.
  public boolean isOn(String name) {
    return switch (text(name, "false").strip().toLowerCase(Locale.ROOT)) {
      case "true", "yes", "on" -> true;
      case "false", "no", "off" -> false;
      default ->
          throw new IllegalArgumentException("the setting " + name + " must be true or false");
    };
  }

  /// Returns a context that trusts the authorities in the PEM file that a setting names. Without
  /// the setting, it trusts those of the JDK.
  public SSLContext trusting(String name) {
    var file = text(name, "");
    try {
      if (file.isEmpty()) {
        return SSLContext.getDefault();
      }
      var store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      try (var in = Files.newInputStream(Path.of(file))) {
        for (var each : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
          store.setCertificateEntry("authority-" + store.size(), each);
        }
      }
      if (store.size() == 0) {
        throw new IOException("the file is empty");
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(store);
      var context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException(
          "the setting %s must name a PEM file with certificates: %s".formatted(name, e), e);
    }
  }

  /// Has no values, since they may be secret.
  @Override
  public String toString() {
    return values.keySet().toString();
  }
}
