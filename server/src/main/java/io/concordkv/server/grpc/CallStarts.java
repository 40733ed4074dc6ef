package io.concordkv.server.grpc;

import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.keyspace.PrefixedMethods;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Checks the headers of each new stream of a connection, finds its method, and starts the call.
final class CallStarts {
  private static final Logger LOG = LoggerFactory.getLogger(CallStarts.class);
  private static final int MAX_PATH_CHARS = 1000;

  /// A call keeps its host without a reservation. Some clients of etcd list all endpoints in it.
  private static final int MAX_HOST_CHARS = 2000;

  private final GrpcConnection connection;
  private final GrpcService service;
  private final GrpcService.Routes routes;
  private final Attributes attributes;
  private final @Nullable ClientConnection client;

  /// HPACK returns the same object for a repeated path, so the name and its hash are reused.
  private CharSequence latestPath = "/";

  private String latestMethod = "";

  CallStarts(GrpcConnection connection, GrpcService service, Attributes attributes) {
    this.connection = connection;
    this.service = service;
    routes = service.routes().of(attributes);
    this.attributes = attributes;
    client = ClientConnection.of(attributes);
  }

  /// @param last whether the client sends nothing after these headers
  void start(Http2Stream stream, Http2Headers headers, boolean last) {
    var http = HttpResponseStatus.BAD_REQUEST;
    Status refusal;
    var type = Objects.requireNonNull(headers.get(HttpHeaderNames.CONTENT_TYPE));
    if (!CallHeaders.isGrpc(type)) {
      http = HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE;
      refusal = internal("invalid gRPC request content-type " + CallHeaders.shown(type));
    } else if (!HttpMethod.POST.asciiName().contentEquals(headers.method())) {
      http = HttpResponseStatus.METHOD_NOT_ALLOWED;
      refusal = internal("gRPC needs the method POST, not " + CallHeaders.shown(headers.method()));
    } else {
      try {
        start(stream, headers);
        return;
      } catch (StatusException e) {
        refusal = e.getStatus();
        http = refusal.getCode() == Status.Code.INTERNAL ? http : HttpResponseStatus.OK;
      }
    }
    connection.refuse(stream, CallHeaders.trailersOnly(http, refusal, new Metadata()), last);
  }

  private static Status internal(String why) {
    return Status.INTERNAL.withDescription(why);
  }

  private void start(Http2Stream stream, Http2Headers headers) throws StatusException {
    var name = method(headers.path());
    var timeout = headers.get(CallHeaders.TIMEOUT);
    long timeoutNanos = timeout == null ? Long.MAX_VALUE : CallHeaders.timeoutNanos(timeout);
    boolean gzip = CallHeaders.isGzip(headers.get(CallHeaders.ENCODING));
    var metadata = CallHeaders.metadata(headers);
    var authority = authority(headers);
    ServerMethodDefinition<?, ?> method;
    try {
      method = routes.find(name, authority, metadata);
    } catch (RuntimeException e) {
      LOG.error("call failed method={}", CallHeaders.shown(name), e);
      throw NetworkCall.FAULT.asException();
    }
    if (client != null && client.countCall()) {
      var agent = headers.get(HttpHeaderNames.USER_AGENT);
      client.describe("gRPC", agent == null ? null : agent.toString());
    }
    var start =
        new NetworkCall.Start(
            attributes,
            authority,
            timeoutNanos,
            KeyspaceMemory.CALL_BYTES + KeyspaceMemory.bytes(metadata),
            new RequestReader(service.limits().messageBytes(), gzip),
            service.counts().newServerStreamTracer(name, metadata));
    start(stream, method, metadata, start);
  }

  private <Q, A> void start(
      Http2Stream stream,
      ServerMethodDefinition<Q, A> method,
      Metadata metadata,
      NetworkCall.Start start) {
    var call = new NetworkCall<>(connection, stream, method.getMethodDescriptor(), start);
    connection.add(stream, call);
    call.start(service.intercepted(method.getServerCallHandler()), metadata);
  }

  @SuppressWarnings({"ReferenceEquality", "UndefinedEquals"})
  private String method(CharSequence path) throws StatusException {
    if (path == latestPath) {
      return latestMethod;
    } else if (path.charAt(0) != '/' || path.length() > MAX_PATH_CHARS) {
      var text = "malformed method name: " + CallHeaders.shown(path);
      throw Status.UNIMPLEMENTED.withDescription(text).asException();
    }
    latestPath = path;
    latestMethod = PrefixedMethods.plain(path.toString().substring(1));
    return latestMethod;
  }

  /// A proxy may send `host` instead. The name can select a keyspace, so two of them are an error.
  private static @Nullable String authority(Http2Headers headers) throws StatusException {
    if (headers.authority() != null) {
      return host(headers.authority());
    }
    var hosts = headers.getAll(HttpHeaderNames.HOST);
    if (hosts.size() > 1) {
      throw internal("a call must have at most one header host").asException();
    }
    return hosts.isEmpty() ? null : host(hosts.getFirst());
  }

  private static String host(CharSequence name) throws StatusException {
    if (name.length() > MAX_HOST_CHARS) {
      throw internal(
              "the host of a call must have at most %d characters, but %s has %d"
                  .formatted(MAX_HOST_CHARS, CallHeaders.shown(name), name.length()))
          .asException();
    }
    return name.toString();
  }
}
