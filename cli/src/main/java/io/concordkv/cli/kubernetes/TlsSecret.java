package io.concordkv.cli.kubernetes;

import java.util.Map;

/// A Kubernetes Secret with PEM files.
///
/// @param version the resource version; empty for a new Secret
record TlsSecret(
    String name,
    String type,
    String version,
    Map<String, String> annotations,
    Map<String, String> files) {
  static final String TRUSTED = "ca.crt";
  static final String CERTIFICATE = "tls.crt";
  static final String KEY = "tls.key";

  /// Returns empty text for a missing file.
  String file(String file) {
    return files.getOrDefault(file, "");
  }

  /// Omits the private key.
  @Override
  public String toString() {
    return name;
  }
}
