package io.concordkv.spring.config;

import com.google.protobuf.ByteString;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.Profiles;
import org.springframework.boot.context.config.StandardConfigDataLoader;
import org.springframework.boot.context.config.StandardConfigDataResource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;

/// Lists the documents of a location from the keys of one read, with the lowest precedence first.
final class KeyDocuments {
  private final BootFileRules rules;
  private final ConfigDataLocationResolverContext context;

  /// The values in the order of their keys.
  private final Map<String, ByteString> values = new LinkedHashMap<>();

  /// Receives the name of each loaded source.
  private final Consumer<String> loaded;

  KeyDocuments(
      BootFileRules rules,
      ConfigDataLocationResolverContext context,
      List<KeyValue> pairs,
      Consumer<String> loaded) {
    this.rules = rules;
    this.context = context;
    this.loaded = loaded;
    pairs.forEach(pair -> values.put(pair.getKey().toStringUtf8(), pair.getValue()));
  }

  boolean hasKeysIn(String folder) {
    return values.keySet().stream().anyMatch(key -> key.startsWith(folder));
  }

  /// Returns the documents that need no profile.
  List<ImportedDocument> common(KeyLocation location) {
    return withAdditions(location, selectedByBoot(location, null), null);
  }

  /// Returns the documents of the active profiles. Those of one profile are in order.
  List<ImportedDocument> profileSpecific(KeyLocation location, Profiles profiles) {
    var documents = new ArrayList<>(selectedByBoot(location, profiles));
    for (var profile : location.isFolder() ? profiles.getAccepted() : List.<String>of()) {
      for (var folder : folders(location)) {
        var own = new KeyLocation(folder + "@" + profile + "/", "", "", true);
        if (hasKeysIn(own.folder())) {
          var selected = new ArrayList<ImportedDocument>();
          selectedByBoot(own, null).forEach(each -> selected.add(forProfile(each, profile)));
          selectedByBoot(own, profiles).forEach(each -> selected.add(forProfile(each, profile)));
          documents.addAll(withAdditions(own, selected, profile));
        }
      }
    }
    return documents;
  }

  private static ImportedDocument forProfile(ImportedDocument document, String profile) {
    return new ImportedDocument(
        document.key,
        profile,
        loading ->
            new ConfigData(document.parser.parse(loading).getPropertySources(), options(profile)));
  }

  /// Returns the keys that look like documents, but that no profile and no import would load.
  List<String> ignored(KeyLocation location) {
    return location.isFolder()
        ? folders(location).stream().flatMap(folder -> contents(folder).ignored().stream()).toList()
        : List.of();
  }

  /// Puts the documents with other names below those of Boot, and the single keys above them.
  private List<ImportedDocument> withAdditions(
      KeyLocation location, List<ImportedDocument> selected, @Nullable String profile) {
    if (!location.isFolder()) {
      return selected;
    }
    var documents = new ArrayList<ImportedDocument>();
    var singles = new ArrayList<ImportedDocument>();
    for (var folder : folders(location)) {
      var contents = contents(folder);
      for (var key : contents.otherDocuments()) {
        var resource = new KeyResource(key, values.get(key), "");
        documents.add(
            document(
                key, profile, loading -> new ConfigData(rules.parse(resource), options(profile))));
      }
      List<PropertySource<?>> source =
          List.of(new MapPropertySource(KeyLocation.SCHEME + folder, contents.singleKeys()));
      singles.add(document(folder, profile, loading -> new ConfigData(source, options(profile))));
    }
    documents.addAll(selected);
    documents.addAll(singles);
    return documents;
  }

  private FolderContents contents(String folder) {
    return new FolderContents(rules, folder, values);
  }

  private static ConfigData.Option[] options(@Nullable String profile) {
    return profile == null
        ? new ConfigData.Option[0]
        : new ConfigData.Option[] {ConfigData.Option.PROFILE_SPECIFIC};
  }

  /// Expands a wildcard here, because Boot does so only in a file system.
  private List<String> folders(KeyLocation location) {
    if (!location.hasWildcard()) {
      return List.of(location.folder());
    }
    var parent = location.prefix();
    return values.keySet().stream()
        .filter(key -> key.startsWith(parent) && key.indexOf('/', parent.length()) > 0)
        .filter(key -> !key.startsWith(parent + "@") && !key.startsWith(parent + ".."))
        .map(key -> key.substring(0, key.indexOf('/', parent.length())))
        .distinct()
        .sorted()
        .map(folder -> folder + "/")
        .toList();
  }

  /// @param profiles null for the documents that need no profile
  private List<ImportedDocument> selectedByBoot(KeyLocation location, @Nullable Profiles profiles) {
    var found = new ArrayList<StandardConfigDataResource>();
    for (var folder : folders(location)) {
      found.addAll(resolve(location, folder, profiles, values::get));
    }
    if (location.hasWildcard()) {
      // Boot orders the files of a wildcard by their names first, and then by their folders.
      var order =
          resolve(location, location.prefix(), profiles, any -> ByteString.EMPTY).stream()
              .map(each -> each.getResource().getFilename())
              .toList();
      found.sort(Comparator.comparingInt(each -> order.indexOf(each.getResource().getFilename())));
    }
    var loader = new StandardConfigDataLoader();
    return found.stream()
        .map(each ->
            document(
                ((KeyResource) each.getResource()).key,
                each.getProfile(),
                loading -> loader.load(loading, each)))
        .toList();
  }

  private List<StandardConfigDataResource> resolve(
      KeyLocation location,
      String folder,
      @Nullable Profiles profiles,
      Function<String, @Nullable ByteString> content) {
    var resolver =
        rules.keyResolver(key ->
            new KeyResource(key, key.endsWith("/") ? null : content.apply(key), location.hint()));
    var optional =
        location.optional() || location.hasWildcard() ? ConfigDataLocation.OPTIONAL_PREFIX : "";
    var named =
        Objects.requireNonNull(
            ConfigDataLocation.of(
                optional + KeyLocation.SCHEME + folder + location.name() + location.hint()));
    return profiles == null
        ? resolver.resolve(context, named)
        : resolver.resolveProfileSpecific(context, named, profiles);
  }

  private ImportedDocument document(
      String key, @Nullable String profile, ImportedDocument.Parser parser) {
    return new ImportedDocument(
        key,
        profile,
        loading -> {
          var data = parser.parse(loading);
          data.getPropertySources().forEach(source -> loaded.accept(source.getName()));
          return data;
        });
  }
}
