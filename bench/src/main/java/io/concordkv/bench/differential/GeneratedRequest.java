package io.concordkv.bench.differential;

import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TextFormat;

/// One generated request.
///
/// @param user whose token the request carries; empty: none; unknown names: an invalid token
record GeneratedRequest(ApiMethod method, DynamicMessage message, String user) {
  @Override
  public String toString() {
    return method.name()
        + (user.isEmpty() ? "" : " as " + user)
        + " {"
        + TextFormat.printer().emittingSingleLine(true).printToString(message)
        + "}";
  }
}
