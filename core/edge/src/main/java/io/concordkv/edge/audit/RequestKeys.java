package io.concordkv.edge.audit;

import com.google.protobuf.Message;
import io.concordkv.edge.spec.MethodSpec;

/// Describes a request in logs: its keys and ranges, and the audited fields of its method. Values,
/// passwords and tokens are never among them.
public final class RequestKeys {
  private RequestKeys() {}

  /// Returns a JSON object.
  public static String of(MethodSpec<?, ?> method, Message request) {
    var json = new AuditJson();
    AuditedRequest.of(method, request).writeTo(json);
    return "{" + json + "}";
  }
}
