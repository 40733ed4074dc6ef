package io.concordkv.junit;

import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import java.util.Objects;
import java.util.function.Supplier;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/// Resolves the parameters of a [ConcordTest], with JUnit 5 or 6.
@SuppressWarnings("deprecation") // JUnit 5.12, which Spring Boot 3 selects, lacks the successors.
final class ConcordExtension implements ParameterResolver {
  private static final ExtensionContext.Namespace OWN =
      ExtensionContext.Namespace.create(ConcordExtension.class);

  /// JUnit closes it at the end of the test, the class or the run.
  private record Held(AutoCloseable value)
      implements AutoCloseable, ExtensionContext.Store.CloseableResource {
    @Override
    public void close() throws Exception {
      value.close();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    var type = parameter.getParameter().getType();
    return type == ConcordClient.class || type == ClientOptions.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    var command = context.getConfigurationParameter("concord.command").orElse("");
    var server = (TemporaryServer) held(context.getRoot(), () -> new TemporaryServer(command));
    var keyspace =
        (TemporaryServer.OwnKeyspace) held(context, () -> server.newKeyspace(shards(context)));
    return parameter.getParameter().getType() == ConcordClient.class
        ? keyspace.client()
        : keyspace.options();
  }

  private static AutoCloseable held(ExtensionContext context, Supplier<AutoCloseable> create) {
    var held =
        context
            .getStore(OWN)
            .getOrComputeIfAbsent(context.getUniqueId(), id -> new Held(create.get()), Held.class);
    return Objects.requireNonNull(held).value();
  }

  private static int shards(ExtensionContext context) {
    return AnnotationSupport.findAnnotation(context.getElement(), ConcordTest.class)
        .map(ConcordTest::shards)
        .or(() -> context.getParent().map(ConcordExtension::shards))
        .orElse(0);
  }
}
