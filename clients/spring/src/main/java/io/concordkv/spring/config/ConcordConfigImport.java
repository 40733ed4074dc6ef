package io.concordkv.spring.config;

import io.concordkv.client.ClientException;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.bootstrap.ConfigurableBootstrapContext;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationNotFoundException;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.config.Profiles;
import org.springframework.boot.context.config.StandardConfigDataResource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.core.io.ResourceLoader;

/// Resolves the locations `concord:PREFIX`, and the relative locations in their documents.
final class ConcordConfigImport implements ConfigDataLocationResolver<ConfigDataResource> {
  /// Loads the resolved documents.
  static final class Loader implements ConfigDataLoader<ImportedDocument> {
    @Override
    public ConfigData load(ConfigDataLoaderContext context, ImportedDocument document) {
      return document.load(context);
    }
  }

  private final Log log;
  private final BootFileRules rules;
  private final ImportRound round;
  private final ImportConnections connections;
  private final boolean loadsLocalConfiguration;

  /// The ignored documents that the log has named.
  private final Set<String> reported = new HashSet<>();

  ConcordConfigImport(
      DeferredLogFactory logs,
      Binder binder,
      ResourceLoader files,
      ConfigurableBootstrapContext bootstrap) {
    log = logs.getLog(ConcordConfigImport.class);
    rules = new BootFileRules(logs, binder, files);
    round =
        bootstrap.isRegistered(ImportRound.class)
            ? Objects.requireNonNull(bootstrap.get(ImportRound.class))
            : ImportRound.detached();
    connections = new ImportConnections(round, files);
    loadsLocalConfiguration = LocalConfiguration.isLoading(bootstrap);
  }

  /// The folder of the importing document, or null if that is no key.
  private static @Nullable String parentFolder(ConfigDataLocationResolverContext context) {
    return context.getParent() instanceof ImportedDocument parent
        ? KeyLocation.folderOf(parent.key)
        : null;
  }

  @Override
  public boolean isResolvable(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return !location.getValue().isEmpty()
        && Stream.of(location.split())
            .anyMatch(part -> KeyLocation.matches(part, parentFolder(context)));
  }

  @Override
  public List<ConfigDataResource> resolve(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return resolveGroup(context, location, null);
  }

  /// In a location group, a later profile overrides an earlier one in all locations.
  @Override
  public List<ConfigDataResource> resolveProfileSpecific(
      ConfigDataLocationResolverContext context, ConfigDataLocation location, Profiles profiles) {
    var resources = resolveGroup(context, location, profiles);
    resources.sort(
        Comparator.comparingInt(each -> profiles.getAccepted().indexOf(profileOf(each))));
    return resources;
  }

  private static String profileOf(ConfigDataResource resource) {
    return String.valueOf(
        resource instanceof ImportedDocument document
            ? document.profile
            : ((StandardConfigDataResource) resource).getProfile());
  }

  /// @param profiles null for the documents that need no profile
  private List<ConfigDataResource> resolveGroup(
      ConfigDataLocationResolverContext context,
      ConfigDataLocation group,
      @Nullable Profiles profiles) {
    var resources = new ArrayList<ConfigDataResource>();
    for (var part : group.split()) {
      if (!KeyLocation.matches(part, parentFolder(context))) {
        resources.addAll(
            profiles == null
                ? rules.fileResolver().resolve(context, part)
                : rules.fileResolver().resolveProfileSpecific(context, part, profiles));
      } else if (loadsLocalConfiguration || !connections.isEnabled(context)) {
        // Without a resource, Boot would report the location as missing.
        resources.add(new ImportedDocument("", null, loading -> ConfigData.EMPTY));
      } else {
        resources.addAll(resolveKeys(context, part, profiles));
      }
    }
    return resources;
  }

  private List<ImportedDocument> resolveKeys(
      ConfigDataLocationResolverContext context,
      ConfigDataLocation written,
      @Nullable Profiles profiles) {
    connections.refuseEmptyPlaceholders(context, written);
    var location = KeyLocation.parse(written, parentFolder(context), rules.extensions).checked();
    var origin = originOf(context, location);
    var pairs = round.reads.get(origin);
    if (pairs == null || (pairs.isEmpty() && !location.optional())) {
      pairs = read(origin, location);
      round.reads.put(origin, pairs);
    }
    if (pairs.isEmpty()) {
      return List.of();
    }
    var documents =
        new KeyDocuments(rules, context, pairs.get(), name -> round.origins.put(name, origin));
    if (profiles != null) {
      return documents.profileSpecific(location, profiles);
    }
    if (documents.hasKeysIn(location.folder())) {
      round.foundFolders.add(location.folder());
    }
    if (location.isFolder()
        && !location.hasWildcard()
        && !location.optional()
        && !round.foundFolders.contains(location.folder())
        && !connections.isTest(context)) {
      throw new ConfigDataLocationNotFoundException(written);
    }
    var ignored = documents.ignored(location).stream().filter(reported::add).toList();
    if (!ignored.isEmpty()) {
      log.warn(
          "the import %s ignores %s, as Spring Boot does in a folder. To load such a document, import it by its name"
              .formatted(location, ignored));
    }
    return documents.common(location);
  }

  /// A location within an earlier prefix shares its read, and thus its revision.
  private ImportedPrefix originOf(ConfigDataLocationResolverContext context, KeyLocation location) {
    var connector = connections.connector(context);
    return round.reads.keySet().stream()
        .filter(earlier ->
            earlier.prefix.equals(location.prefix())
                || (earlier.connector == connector && location.prefix().startsWith(earlier.prefix)))
        .max(Comparator.comparingInt(earlier -> earlier.prefix.length()))
        .orElseGet(
            () -> new ImportedPrefix(location.prefix(), context.getParent() != null, connector));
  }

  private Optional<List<KeyValue>> read(ImportedPrefix origin, KeyLocation location) {
    try (var client = origin.connector.open(List.of())) {
      return Optional.of(client.kv().scanPrefix(origin.prefix).stream().toList());
    } catch (ClientException failure) {
      var text = "cannot import " + location + ": " + failure.getMessage();
      if (!location.optional()) {
        throw new IllegalStateException(
            text + ". Check the properties concord.*, or import optional:" + location, failure);
      }
      log.warn(text);
      return Optional.empty();
    }
  }
}
