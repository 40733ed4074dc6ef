package io.concordkv.spring.config;

import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.boot.context.config.StandardConfigDataLocationResolver;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.env.PropertySourceLoader;
import org.springframework.boot.logging.DeferredLogFactory;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.io.Resource;
import org.springframework.core.io.ResourceLoader;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.util.StringUtils;

/// Spring Boot's resolver and loaders for configuration files, as the application has set them up.
final class BootFileRules {
  /// The names of documents, without profile and extension.
  final List<String> names;

  /// Whether `spring.config.name` has chosen the names.
  final boolean hasChosenNames;

  final List<String> extensions;
  final ResourceLoader files;

  private final DeferredLogFactory logs;
  private final Binder binder;
  private final List<PropertySourceLoader> loaders;
  private final Pattern selectable;

  BootFileRules(DeferredLogFactory logs, Binder binder, ResourceLoader files) {
    this.logs = logs;
    this.binder = binder;
    this.files = files;
    var chosen = binder.bind("spring.config.name", String[].class);
    hasChosenNames = chosen.isBound();
    names = hasChosenNames ? List.of(chosen.get()) : List.of("application");
    loaders =
        SpringFactoriesLoader.loadFactories(PropertySourceLoader.class, files.getClassLoader());
    extensions = loaders.stream().flatMap(loader -> Stream.of(loader.getFileExtensions())).toList();
    selectable = Pattern.compile(anyOf(names) + "(-.+)?\\." + anyOf(extensions));
  }

  private static String anyOf(List<String> texts) {
    return texts.stream().map(Pattern::quote).collect(Collectors.joining("|", "(", ")"));
  }

  /// Whether Boot loads a file of this name from a folder, with some profile or without any.
  boolean selects(String name) {
    return selectable.matcher(name).matches();
  }

  StandardConfigDataLocationResolver fileResolver() {
    return new StandardConfigDataLocationResolver(logs, binder, files);
  }

  /// Returns a resolver of `concord:` locations, which gets the resource of each key from `keys`.
  StandardConfigDataLocationResolver keyResolver(Function<String, KeyResource> keys) {
    var resources =
        new DefaultResourceLoader(files.getClassLoader()) {
          // Boot puts `file:` before a location whose scheme is no URL protocol.
          @Override
          public Resource getResource(String location) {
            return keys.apply(location.split(KeyLocation.SCHEME, 2)[1]);
          }
        };
    return new StandardConfigDataLocationResolver(logs, binder, resources);
  }

  /// Parses a document with the loader of its extension.
  List<PropertySource<?>> parse(KeyResource document) throws IOException {
    for (var loader : loaders) {
      for (var extension : loader.getFileExtensions()) {
        if (StringUtils.endsWithIgnoreCase(document.key, "." + extension)) {
          return loader.load(document.getDescription(), document);
        }
      }
    }
    return List.of();
  }
}
