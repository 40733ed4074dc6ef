package io.concordkv.junit;

import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.MapPropertySource;

/// Names the keyspace of a [ConcordTest] before Spring Boot reads its imports, which precede the
/// context. Only Spring Boot loads this class.
final class BootTestProperties
    implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {
  /// A refresh of Spring Cloud reads the imports again, without the sources of a test. It keeps
  /// the source with this name.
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
    var kept = new CompositePropertySource(KEPT);
    kept.addPropertySource(
        new MapPropertySource("@ConcordTest", SpringTestRedirection.starterProperties(options)));
    var defaults = sources.remove(KEPT);
    if (defaults != null) {
      kept.addPropertySource(defaults);
    }
    sources.addLast(kept);
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }
}
