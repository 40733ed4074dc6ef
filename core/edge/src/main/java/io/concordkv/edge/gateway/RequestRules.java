package io.concordkv.edge.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import io.concordkv.edge.spec.MethodSpec;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The treatment of the parts of a request that the gateway does not know. An ignored part leaves a
/// default in effect, such as no filter or no condition.
///
/// Each `refusal` method returns the text of the error, or null if the request may proceed.
enum RequestRules {
  /// For etcd's paths: unknown parts are ignored, as in etcd. The exception is a failed attempt to
  /// select a keyspace, because the call would run in another one.
  LENIENT,

  /// For ConcordKV's own paths, including etcd's messages there: unknown parts are refused.
  STRICT;

  static final String ONE_REQUEST = "this method takes one request: send each in a call of its own";

  private static final String KEYSPACE = "keyspace";

  static RequestRules at(String path) {
    return path.startsWith(MethodSpec.OWN_PATHS) ? STRICT : LENIENT;
  }

  /// Checks the parameters of a URL.
  @Nullable String queryRefusal(Map<String, List<String>> parameters) {
    for (var name : parameters.keySet()) {
      if (this == STRICT && !name.equals(KEYSPACE)) {
        return "unknown query parameter \"" + name + "\"; valid parameters: " + KEYSPACE;
      }
    }
    var keyspaces = parameters.getOrDefault(KEYSPACE, List.of());
    if (keyspaces.contains("")) {
      return "the query parameter \"keyspace\" is empty: name a keyspace, or remove the parameter";
    }
    return keyspaces.size() > 1
        ? "duplicate query parameter \"keyspace\": name one keyspace"
        : null;
  }

  /// Checks a field that `type` does not have.
  @Nullable String fieldRefusal(Descriptor type, String name) {
    boolean keyspace = name.equals(KEYSPACE);
    if (this == LENIENT && !keyspace) {
      return null;
    }
    return "unknown field \"%s\" in %s; valid fields: %s%s"
        .formatted(
            name,
            type.getFullName(),
            names(type.getFields()),
            keyspace
                ? ". Select a keyspace with ?keyspace=NAME or the header concord-keyspace"
                : "");
  }

  /// Checks a name or number that `type` does not have.
  @Nullable String enumRefusal(EnumDescriptor type, String value) {
    return this == LENIENT
        ? null
        : "unknown value %s of %s; valid values: %s"
            .formatted(value, type.getFullName(), names(type.getValues()));
  }

  private static String names(List<? extends GenericDescriptor> all) {
    return all.isEmpty()
        ? "none"
        : all.stream().map(GenericDescriptor::getName).collect(Collectors.joining(", "));
  }
}
