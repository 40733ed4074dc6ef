package io.concordkv.spring.config;

import io.concordkv.spring.ClientConnector;
import org.jspecify.annotations.Nullable;

/// A prefix that is read at one revision and then followed, with the connection to its cluster.
final class ImportedPrefix {
  final String prefix;

  /// Whether a document names it. Only such an import can end while the application runs.
  final boolean fromDocument;

  final ClientConnector connector;

  ImportedPrefix(String prefix, boolean fromDocument, ClientConnector connector) {
    this.prefix = prefix;
    this.fromDocument = fromDocument;
    this.connector = connector;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ImportedPrefix that && prefix.equals(that.prefix);
  }

  @Override
  public int hashCode() {
    return prefix.hashCode();
  }

  @Override
  public String toString() {
    return KeyLocation.SCHEME + prefix;
  }
}
