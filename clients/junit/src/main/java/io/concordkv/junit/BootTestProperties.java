package io.concordkv.junit;

import java.util.HashMap;
import java.util.stream.Stream;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.MapPropertySource;

/// Names the keyspace of a [ConcordTest] before Spring Boot reads its imports, which precede the
/// context. Only Spring Boot loads this class.
final class BootTestProperties
    implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {
  /// A refresh of Spring Cloud reads the imports again, without the sources of a test. It keeps the
  /// source with this name.
  private static final String KEPT = "defaultProperties";

  @Override
  public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
    // The loader of a test makes its class the main class.
    var main = event.getSpringApplication().getMainApplicationClass();
    var keyspace = main == null ? null : ClassKeyspace.of(main);
    if (main == null || keyspace == null || !keyspace.isSpringTest(main)) {
      return;
    }
    var options = keyspace.get().options();
    SpringTestRedirection.addProperties(event.getEnvironment(), options);
    var sources = event.getEnvironment().getPropertySources();
    var kept = new HashMap<String, Object>();
    if (sources.remove(KEPT) instanceof EnumerablePropertySource<?> defaults) {
      Stream.of(defaults.getPropertyNames())
          .forEach(name -> kept.put(name, defaults.getProperty(name)));
    }
    kept.putAll(SpringTestRedirection.starterProperties(options));
    sources.addLast(new MapPropertySource(KEPT, kept));
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }
}
