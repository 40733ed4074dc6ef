package io.concordkv.junit;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import java.lang.reflect.AnnotatedElement;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/// Resolves the parameters of a [ConcordTest].
final class ConcordExtension implements ExecutionCondition, ParameterResolver {
  private static final String SPRING_INJECTION = "org.springframework.beans.factory.annotation";
  private static final ExtensionContext.Namespace OWN =
      ExtensionContext.Namespace.create(ConcordExtension.class);

  /// This is the only callback that precedes each start of a Spring context.
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    if (isClass(context)) {
      classKeyspace(context).assignTo(context.getRequiredTestClass());
    }
    return ConditionEvaluationResult.enabled("@ConcordTest disables no test");
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    var type = parameter.getParameter().getType();
    return (type == ConcordClient.class || type == ClientOptions.class)
        && !isForSpring(parameter.getParameter())
        && !isForSpring(parameter.getDeclaringExecutable());
  }

  private static boolean isForSpring(AnnotatedElement element) {
    return Stream.of(element.getAnnotations())
        .anyMatch(each -> each.annotationType().getPackageName().equals(SPRING_INJECTION));
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    var keyspace = keyspace(context);
    return parameter.getParameter().getType() == ConcordClient.class
        ? keyspace.client()
        : keyspace.options();
  }

  /// In a Spring test, parameters lead to the keyspace of the beans, unless its shards differ.
  private static TemporaryServer.OwnKeyspace keyspace(ExtensionContext context) {
    var ofClass = context;
    while (!isClass(ofClass)) {
      ofClass = ofClass.getParent().orElseThrow();
    }
    var shared = ClassKeyspace.of(context.getRequiredTestClass());
    if (shared != null
        && shards(ofClass) == shards(context)
        && shared.isSpringTest(context.getRequiredTestClass())) {
      return shared.get();
    }
    return (TemporaryServer.OwnKeyspace)
        held(context, context.getUniqueId(), () -> newKeyspace(context));
  }

  private static boolean isClass(ExtensionContext context) {
    return context.getElement().filter(Class.class::isInstance).isPresent();
  }

  /// A store also has the values of its parents, so a nested class finds that of the outer one.
  private static ClassKeyspace classKeyspace(ExtensionContext context) {
    return (ClassKeyspace)
        held(context, shards(context), () -> new ClassKeyspace(() -> newKeyspace(context)));
  }

  private static TemporaryServer.OwnKeyspace newKeyspace(ExtensionContext context) {
    var command = context.getConfigurationParameter("concord.command").orElse("");
    var server =
        (TemporaryServer) held(context.getRoot(), "server", () -> new TemporaryServer(command));
    return server.newKeyspace(shards(context));
  }

  /// Returns a value that JUnit closes at the end of the test, the class or the run.
  private static AutoCloseable held(
      ExtensionContext context, Object key, Supplier<AutoCloseable> create) {
    return context.getStore(OWN).computeIfAbsent(key, _ -> create.get(), AutoCloseable.class);
  }

  private static int shards(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), ConcordTest.class)
        .map(ConcordTest::shards)
        .or(() -> context.getParent().map(ConcordExtension::shards))
        .orElse(0);
  }
}
