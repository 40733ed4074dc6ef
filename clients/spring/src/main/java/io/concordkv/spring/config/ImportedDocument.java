package io.concordkv.spring.config;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataNotFoundException;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.core.env.PropertySource;

/// One document in the cluster, or the single keys of one folder. Boot loads equal ones only once.
final class ImportedDocument extends ConfigDataResource {
  interface Parser {
    ConfigData parse(ConfigDataLoaderContext context) throws IOException;
  }

  /// The key of the document, or the folder of the single keys.
  final String key;

  /// The profile that selects it, or null.
  final @Nullable String profile;

  final Parser parser;

  /// Its sources, which are empty until it is loaded.
  private List<PropertySource<?>> sources = List.of();

  ImportedDocument(String key, @Nullable String profile, Parser parser) {
    this.key = key;
    this.profile = profile;
    this.parser = parser;
  }

  ConfigData load(ConfigDataLoaderContext context) {
    try {
      var data = parser.parse(context);
      sources = data.getPropertySources();
      return data;
    } catch (ConfigDataNotFoundException missing) {
      throw missing;
    } catch (IOException | RuntimeException e) {
      throw new IllegalStateException("correct the key " + key + ": " + e.getMessage(), e);
    }
  }

  List<PropertySource<?>> sources() {
    return sources;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ImportedDocument that && key.equals(that.key);
  }

  @Override
  public int hashCode() {
    return key.hashCode();
  }

  @Override
  public String toString() {
    return KeyLocation.SCHEME + key;
  }
}
