package io.concordkv.junit;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.util.ReflectionUtils;

/// Connects the Spring contexts of a [ConcordTest] to the keyspace of its class. Only Spring loads
/// this class.
final class SpringTestRedirection implements ContextCustomizerFactory {
  private static final String STARTER = "io.concordkv.spring.ConcordAutoConfiguration";

  @Override
  public @Nullable ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    var keyspace = ClassKeyspace.of(testClass);
    if (keyspace != null) {
      keyspace.markSpringTest(testClass);
      return new Customizer(keyspace);
    } else if (hasAnnotation(testClass)) {
      throw new IllegalStateException(
          "the Spring context of "
              + testClass.getName()
              + " would use the configured cluster: put @ConcordTest on this class, not only on its"
              + " methods or nested classes, and do not deactivate all conditions of JUnit");
    }
    return null;
  }

  private static boolean hasAnnotation(Class<?> type) {
    return AnnotatedElementUtils.hasAnnotation(type, ConcordTest.class)
        || Stream.of(ReflectionUtils.getAllDeclaredMethods(type))
            .anyMatch(method -> AnnotatedElementUtils.hasAnnotation(method, ConcordTest.class))
        || Stream.of(type.getDeclaredClasses())
            .anyMatch(inner -> !Modifier.isStatic(inner.getModifiers()) && hasAnnotation(inner));
  }

  /// The starter prefers these properties to all others about its cluster.
  static Map<String, Object> starterProperties(ClientOptions options) {
    return Map.of(
        "concord.test.endpoint", options.endpoints().getFirst().toString(),
        "concord.test.keyspace", options.keyspace());
  }

  /// Also sets the usual properties, which beans of the application may read.
  static void addProperties(ConfigurableEnvironment environment, ClientOptions options) {
    var usual =
        Map.<String, Object>of(
            "concord.endpoints", options.endpoints().getFirst().toString(),
            "concord.keyspace", options.keyspace());
    var sources = environment.getPropertySources();
    sources.addFirst(new MapPropertySource("@ConcordTest", usual));
    sources.addFirst(new MapPropertySource("@ConcordTest starter", starterProperties(options)));
  }

  /// It is a part of the key in Spring's cache of contexts, so other classes get other contexts.
  private record Customizer(ClassKeyspace keyspace) implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      var options = keyspace.get().options();
      addProperties(context.getEnvironment(), options);
      context.addBeanFactoryPostProcessor(beans -> replaceOwnClients(beans, options));
      keyspace.addUser(context);
    }
  }

  /// An own client bean may have its endpoints from anywhere, so its method never runs.
  private static void replaceOwnClients(
      ConfigurableListableBeanFactory beans, ClientOptions options) {
    for (var name : beans.getBeanNamesForType(ConcordClient.class, true, false)) {
      if (beans.containsBeanDefinition(name)
          && beans.getBeanDefinition(name) instanceof AbstractBeanDefinition definition
          && !STARTER.equals(definition.getFactoryBeanName())) {
        definition.setInstanceSupplier(() -> ConcordClient.open(options));
      }
    }
  }
}
