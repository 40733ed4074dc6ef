package io.concordkv.series.prometheus;

import com.google.protobuf.MessageLite;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.gateway.GatewayRequest;
import io.concordkv.edge.gateway.JsonGateway;
import io.concordkv.edge.local.CallGroup;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.series.points.SeriesName;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/// The calls and the memory of one HTTP request, with the permissions of its sender. The methods
/// block.
final class RemoteCalls implements AutoCloseable {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final String BASIC = "Basic ";

  /// The errors after which a new login can help.
  private static final Set<ErrorCode> OUTDATED =
      EnumSet.of(
          ErrorCode.INVALID_AUTH_TOKEN,
          ErrorCode.AUTH_REVISION_OLD,
          ErrorCode.USER_EMPTY,
          ErrorCode.KEYSPACE_CLOSED);

  private final JsonGateway gateway;
  private final GatewayRequest request;
  private final BasicLogins logins;
  private final MemoryReservation memory;
  private final CallGroup calls = new CallGroup(Context.ROOT);

  RemoteCalls(JsonGateway gateway, GatewayRequest request, BasicLogins logins) {
    this.gateway = gateway;
    this.request = request;
    this.logins = logins;
    memory = gateway.memory().open();
  }

  /// The value of a header, or empty if it is absent.
  String header(String name) {
    return request.headers().stream()
        .filter(each -> each.getKey().equalsIgnoreCase(name))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElse("");
  }

  /// Reserves memory until the end of the request. One request may have half of the limit.
  void reserve(long bytes) {
    long limit = gateway.memory().limitBytes() / 2;
    if (memory.bytes() + bytes > limit) {
      throw SeriesName.invalid(
          "the request needs more than "
              + limit
              + " bytes of memory: send or select fewer samples");
    }
    if (!memory.tryAdd(bytes)) {
      throw gateway.memory().refusal(bytes);
    }
  }

  <A> A call(MethodDescriptor<?, A> method, MessageLite message) throws StatusException {
    var proof = header(AUTHORIZATION.name());
    if (!proof.regionMatches(true, 0, BASIC, 0, BASIC.length())) {
      return call(method, message, proof);
    }
    var token = logins.find(proof);
    if (token != null) {
      try {
        return call(method, message, token);
      } catch (StatusException e) {
        if (!OUTDATED.contains(ErrorStatuses.codeOf(e.getStatus()))) {
          throw e;
        }
      }
    }
    return call(method, message, logIn(proof));
  }

  /// Returns a token; empty if the keyspace needs none.
  private String logIn(String proof) throws StatusException {
    String[] parts;
    try {
      parts =
          new String(
                  Base64.getDecoder().decode(proof.substring(BASIC.length()).strip()),
                  StandardCharsets.UTF_8)
              .split(":", 2);
    } catch (IllegalArgumentException _) {
      throw new ConcordException(ErrorCode.LOGIN_FAILED);
    }
    var login =
        AuthenticateRequest.newBuilder()
            .setName(parts[0])
            .setPassword(parts.length > 1 ? parts[1] : "");
    try {
      var token = call(AuthGrpc.getAuthenticateMethod(), login.build(), "").getToken();
      logins.remember(proof, token);
      return token;
    } catch (StatusException e) {
      if (ErrorStatuses.codeOf(e.getStatus()) == ErrorCode.AUTH_NOT_ENABLED) {
        return "";
      }
      throw e;
    }
  }

  private <A> A call(MethodDescriptor<?, A> method, MessageLite message, String token)
      throws StatusException {
    var headers = new Metadata();
    if (!token.isEmpty()) {
      headers.put(AUTHORIZATION, token);
    }
    try (var answer =
        calls.open(gateway.methods(), method, headers, request.connection(), message)) {
      return answer.next(method);
    }
  }

  /// Ends the open call. Any thread may call it.
  void cancel() {
    calls.end(Status.CANCELLED);
  }

  @Override
  public void close() {
    memory.close();
  }
}
