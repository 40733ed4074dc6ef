package io.concordkv.spring.config;

import io.concordkv.spring.ClientConnector;
import io.concordkv.spring.support.KeyNames;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataResource;

/// One import, with the active profiles and the way to its cluster.

final class ImportedPrefix extends ConfigDataResource {
  static final String SCHEME = "concord:";

  final String prefix;
  final boolean mayBeUnavailable;

  /// Whether a document names it. Only such an import can end while the application runs.
  final boolean fromDocument;

  final List<String> profiles;
  final ClientConnector connector;

  ImportedPrefix(
      ConfigDataLocation location,
      boolean fromDocument,
      List<String> profiles,
      ClientConnector connector) {
    var name = location.getNonPrefixedValue(SCHEME);
    if (name.isBlank()) {
      throw new IllegalArgumentException("an import needs a prefix, such as concord:config/shop/");
    }
    this.prefix = KeyNames.folder(name);
    this.mayBeUnavailable = location.isOptional();
    this.fromDocument = fromDocument;
    this.profiles = profiles;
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
    return SCHEME + prefix;
  }
}
