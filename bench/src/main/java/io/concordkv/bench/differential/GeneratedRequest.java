package io.concordkv.bench.differential;

import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TextFormat;

/// One generated request.
///
/// @param user the user whose token the request carries, or empty for no token. An unknown name
///   gives an invalid token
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
