package io.concordkv.cli.kubernetes;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The Secrets of one namespace.
interface SecretStore {
  /// Returns null only if the Secret is known not to exist.
  @Nullable TlsSecret get(String name) throws IOException;

  /// Fails if the Secret exists.
  void create(TlsSecret secret) throws IOException;

  /// Fails if `old` has changed since it was read.
  void replace(TlsSecret old, TlsSecret secret) throws IOException;
}
