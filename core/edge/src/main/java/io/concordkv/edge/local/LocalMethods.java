package io.concordkv.edge.local;

import io.concordkv.edge.spec.MethodSpec;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The gRPC methods that a [LocalCall] can run, by full name such as `etcdserverpb.KV/Put`.
public final class LocalMethods {
  private final Map<String, ServerMethodDefinition<?, ?>> methods = new HashMap<>();

  public LocalMethods(Collection<ServerServiceDefinition> services) {
    for (var service : services) {
      for (var method : service.getMethods()) {
        methods.put(method.getMethodDescriptor().getFullMethodName(), method);
      }
    }
  }

  public @Nullable ServerMethodDefinition<?, ?> find(String fullName) {
    return methods.get(fullName);
  }

  /// Returns the method with this path in the JSON gateway, or null if none has it.
  public @Nullable ServerMethodDefinition<?, ?> at(String path) {
    for (var method : methods.values()) {
      if (MethodSpec.of(method.getMethodDescriptor()).paths().contains(path)) {
        return method;
      }
    }
    return null;
  }

  public Collection<ServerMethodDefinition<?, ?>> all() {
    return Collections.unmodifiableCollection(methods.values());
  }

  /// Returns these methods with other handlers.
  public LocalMethods map(UnaryOperator<ServerMethodDefinition<?, ?>> change) {
    var changed = new LocalMethods(List.of());
    methods.forEach((name, method) -> changed.methods.put(name, change.apply(method)));
    return changed;
  }

  /// Starts a call. Responses go to `receiver`.
  ///
  /// @param headers the metadata of the call, for example the token of the user
  /// @param attributes the connection of the user
  public LocalCall<?, ?> start(
      String fullName, Metadata headers, Attributes attributes, LocalCall.Receiver receiver) {
    var method = methods.get(fullName);
    if (method == null) {
      throw new IllegalArgumentException("no method " + fullName);
    }
    return LocalCall.start(method, headers, attributes, receiver);
  }
}
