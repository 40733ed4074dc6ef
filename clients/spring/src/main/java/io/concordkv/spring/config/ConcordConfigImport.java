package io.concordkv.spring.config;

import io.concordkv.client.ClientException;
import io.concordkv.spring.ClientConnector;
import io.concordkv.spring.ConcordProperties;
import java.util.List;
import org.apache.commons.logging.Log;
import org.springframework.boot.autoconfigure.ssl.PropertiesSslBundle;
import org.springframework.boot.autoconfigure.ssl.SslProperties;
import org.springframework.boot.context.config.ConfigData;
import org.springframework.boot.context.config.ConfigDataLoader;
import org.springframework.boot.context.config.ConfigDataLoaderContext;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.Profiles;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;

/// Resolves and loads the locations `concord:PREFIX`.

final class ConcordConfigImport
    implements ConfigDataLocationResolver<ImportedPrefix>, ConfigDataLoader<ImportedPrefix> {
  private final Log log;

  ConcordConfigImport(DeferredLogFactory logs) {
    log = logs.getLog(ConcordConfigImport.class);
  }

  @Override
  public boolean isResolvable(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return location.hasPrefix(ImportedPrefix.SCHEME);
  }

  /// The import waits for the profiles, so that one read serves all of them.
  @Override
  public List<ImportedPrefix> resolve(
      ConfigDataLocationResolverContext context, ConfigDataLocation location) {
    return List.of();
  }

  @Override
  public List<ImportedPrefix> resolveProfileSpecific(
      ConfigDataLocationResolverContext context, ConfigDataLocation location, Profiles profiles) {
    var binder = context.getBinder();
    if (!binder.bind("concord.enabled", Boolean.class).orElseGet(() -> true)) {
      return List.of();
    }
    var properties = binder.bindOrCreate("concord", ConcordProperties.class);
    var connector = ClientConnector.of(properties, () -> bundles(binder), binder);
    return List.of(
        new ImportedPrefix(
            location, context.getParent() != null, profiles.getAccepted(), connector));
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

  @Override
  public ConfigData load(ConfigDataLoaderContext context, ImportedPrefix origin) {
    try (var client = origin.connector.open(List.of())) {
      var pairs = client.kv().scanPrefix(origin.prefix).stream().toList();
      return new ConfigData(List.of(new ImportedProperties(origin.toString(), origin, pairs)));
    } catch (ClientException failure) {
      var text = "cannot import " + origin + ": " + failure.getMessage();
      if (!origin.mayBeUnavailable) {
        throw new IllegalStateException(
            text + ". Check the properties concord.*, or import optional:" + origin, failure);
      }
      log.warn(text);
      // Under the usual name, a refresh during an outage would remove all properties.
      return new ConfigData(
          List.of(new ImportedProperties(origin + " (unavailable)", origin, List.of())));
    }
  }
}
