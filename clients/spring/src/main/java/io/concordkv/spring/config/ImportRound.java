package io.concordkv.spring.config;

import io.concordkv.proto.mvccpb.KeyValue;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/// The reads of one start or refresh.
///
/// It is a source without properties, above all configuration files. So a refresh carries it into
/// the running application, and inserts new documents below it. Without it, Spring Cloud would
/// insert them above the environment variables.
final class ImportRound extends MapPropertySource {
  private static final String NAME = "concordImports";

  /// The environment that this round fills. For a refresh, it is a temporary one.
  final ConfigurableEnvironment environment;

  final Set<String> additionalProfiles;

  /// The folders that have had keys in this round or an earlier one. They still exist when their
  /// last key is deleted.
  final Set<String> foundFolders;

  /// The keys of each prefix, or nothing if an optional prefix could not be read.
  final Map<ImportedPrefix, Optional<List<KeyValue>>> reads = new ConcurrentHashMap<>();

  /// The prefix of each loaded property source, by the name of the source.
  final Map<String, ImportedPrefix> origins = new ConcurrentHashMap<>();

  ImportRound(
      ConfigurableEnvironment environment,
      Set<String> additionalProfiles,
      Set<String> foundFolders) {
    super(NAME, Map.of());
    this.environment = environment;
    this.additionalProfiles = additionalProfiles;
    this.foundFolders = foundFolders;
  }

  /// Returns the last round of an environment, or one without reads.
  static ImportRound of(ConfigurableEnvironment environment) {
    return environment.getPropertySources().get(NAME) instanceof ImportRound round
        ? round
        : detached();
  }

  /// Returns a round that is part of no application.
  static ImportRound detached() {
    return new ImportRound(new StandardEnvironment(), Set.of(), ConcurrentHashMap.newKeySet());
  }

  boolean isDetached() {
    return !environment.getPropertySources().contains(NAME);
  }
}
