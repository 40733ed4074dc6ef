package io.concordkv.spring.config;

import io.concordkv.spring.ClientConnector;
import io.concordkv.spring.ConcordProperties;
import io.concordkv.spring.support.SelectingProperties;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.ssl.PropertiesSslBundle;
import org.springframework.boot.autoconfigure.ssl.SslProperties;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.ResourceLoader;

/// The client properties of the imports in one round.
final class ImportConnections {
  private final ImportRound round;
  private final ResourceLoader files;

  /// The [LocalConfiguration] and its connector. The first import creates them.
  private @Nullable ConfigurableEnvironment local;

  private @Nullable ClientConnector shared;

  ImportConnections(ImportRound round, ResourceLoader files) {
    this.round = round;
    this.files = files;
  }

  private ConfigurableEnvironment local() {
    if (local == null) {
      local = round.isDetached() ? round.environment : LocalConfiguration.load(round, files);
    }
    return local;
  }

  private static List<PropertySource<?>> parentSources(ConfigDataLocationResolverContext context) {
    return context.getParent() instanceof ImportedDocument parent ? parent.sources() : List.of();
  }

  /// An imported document can direct its own imports to another cluster or keyspace.
  private boolean usesLocalConfiguration(ConfigDataLocationResolverContext context) {
    var parent = new Binder(ConfigurationPropertySources.from(parentSources(context)));
    return !round.isDetached()
        && SelectingProperties.CONNECTION.stream()
            .noneMatch(name -> parent.bind(name, String[].class).isBound());
  }

  private Binder binder(ConfigDataLocationResolverContext context) {
    return usesLocalConfiguration(context) ? Binder.get(local()) : context.getBinder();
  }

  boolean isEnabled(ConfigDataLocationResolverContext context) {
    return binder(context).bind("concord.enabled", Boolean.class).orElseGet(() -> true);
  }

  /// Whether the keyspace is that of a `@ConcordTest`, which starts empty.
  boolean isTest(ConfigDataLocationResolverContext context) {
    return SelectingProperties.isTest(binder(context));
  }

  ClientConnector connector(ConfigDataLocationResolverContext context) {
    if (!usesLocalConfiguration(context)) {
      return connector(context.getBinder());
    }
    if (shared == null) {
      SelectingProperties.checkConnection(local());
      shared = connector(Binder.get(local()));
    }
    return shared;
  }

  private static ClientConnector connector(Binder binder) {
    var properties = binder.bindOrCreate("concord", ConcordProperties.class);
    return ClientConnector.of(properties, () -> bundles(binder), binder);
  }

  /// The bean with the bundles does not exist yet.
  private static SslBundles bundles(Binder binder) {
    var declared = binder.bindOrCreate("spring.ssl", SslProperties.class).getBundle();
    var all = new DefaultSslBundleRegistry();
    declared
        .getPem()
        .forEach((name, pem) -> all.registerBundle(name, PropertiesSslBundle.get(pem)));
    declared
        .getJks()
        .forEach((name, jks) -> all.registerBundle(name, PropertiesSslBundle.get(jks)));
    return all;
  }

  /// Refuses `concord:config/` if it was written as `concord:config/${APP}`. Boot passes only the
  /// resolved location, so this searches for the written one.
  void refuseEmptyPlaceholders(
      ConfigDataLocationResolverContext context, ConfigDataLocation resolved) {
    var sources = new ArrayList<PropertySource<?>>();
    local().getPropertySources().forEach(sources::add);
    sources.addAll(parentSources(context));
    for (var written : WrittenImports.in(sources)) {
      var resolution =
          SelectingProperties.resolve(
              written.getValue(),
              name ->
                  sources.stream()
                      .flatMap(source -> Stream.ofNullable(source.getProperty(name)))
                      .map(Objects::toString)
                      .findFirst()
                      .orElse(null));
      if (resolution.text().strip().equals(resolved.getValue().strip())) {
        resolution.refuseEmptyPlaceholders("the import " + written.getValue());
      }
    }
  }
}
