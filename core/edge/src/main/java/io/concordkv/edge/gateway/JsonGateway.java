package io.concordkv.edge.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.concordkv.base.ConcordException;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.local.LocalAnswers;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.NetworkLimits;
import io.grpc.Context;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Serves gRPC methods as HTTP requests with JSON bodies. Any thread may call it.
public final class JsonGateway {
  private static final Logger LOG = LoggerFactory.getLogger(JsonGateway.class);

  private static final Status EXCEEDED =
      Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");

  /// Text is longer than the bytes that it stands for.
  private static final long BODY_FACTOR = 2;

  /// The strings and the bytes that are made of a body.
  private static final int BODY_COPIES = 2;

  /// The memory of an element of a list or an object, once it is parsed.
  private static final int ELEMENT_BYTES = 160;

  /// A sequence of requests.
  interface Requests {
    /// Waits for the next request. Returns null at the end.
    @Nullable Message next(Descriptor type) throws JsonException;

    /// Under strict rules, fails if text follows the last request in its body or message.
    void checkEnd() throws JsonException;
  }

  private final LocalMethods methods;
  private final long bodyLimitBytes;
  private final MemoryAccount memory;
  private final BiConsumer<Duration, Runnable> timer;

  /// Counts the calls for the metrics.
  private final ServerStreamTracer.Factory counts;

  /// @param messageBytes limit of a message of the methods
  /// @param memory has the bodies of open requests
  /// @param timer runs a task after a time
  public JsonGateway(
      LocalMethods methods,
      int messageBytes,
      MemoryAccount memory,
      BiConsumer<Duration, Runnable> timer,
      ServerStreamTracer.Factory counts) {
    this.counts = counts;
    this.memory = memory;
    this.methods = methods;
    this.bodyLimitBytes = Math.max(NetworkLimits.HTTP_BODY_BYTES, BODY_FACTOR * messageBytes);
    this.timer = timer;
  }

  private JsonGateway(JsonGateway other, LocalMethods methods) {
    this.methods = methods;
    memory = other.memory;
    bodyLimitBytes = other.bodyLimitBytes;
    timer = other.timer;
    counts = other.counts;
  }

  /// Returns a gateway whose methods have a further check.
  public JsonGateway guarded(UnaryOperator<ServerMethodDefinition<?, ?>> guard) {
    return new JsonGateway(this, methods.map(guard));
  }

  /// The methods of its keyspace, with all checks.
  public LocalMethods methods() {
    return methods;
  }

  /// The memory for the requests to its keyspace.
  public MemoryAccount memory() {
    return memory;
  }

  /// Whether `path` leads to a method that etcd does not have.
  public static boolean isOwn(String path) {
    return RequestRules.at(path) == RequestRules.STRICT;
  }

  /// Checks the query parameters of a request to `path`. Returns false if it has sent the refusal.
  public static boolean acceptsQuery(
      String path, Map<String, List<String>> parameters, GatewayResponse response) {
    var refusal = RequestRules.at(path).queryRefusal(parameters);
    if (refusal != null) {
      GatewayErrors.send(response, Status.INVALID_ARGUMENT.withDescription(refusal));
    }
    return refusal == null;
  }

  /// Limit of the body of one request.
  public long bodyLimitBytes() {
    return bodyLimitBytes;
  }

  /// Runs the method of `request` with the requests in `body`.
  public void serve(GatewayRequest request, byte[] body, GatewayResponse response) {
    var held = memory.open();
    try {
      hold(body, held);
    } catch (ConcordException e) {
      GatewayErrors.send(response, ErrorStatuses.of(e));
      return;
    }
    serve(request, new JsonRequests(body, RequestRules.at(request.path())), response, held);
  }

  /// Replaces the memory of the previous body by that of `body`.
  private void hold(byte[] body, MemoryReservation held) {
    long elements = 0;
    for (byte each : body) {
      elements += each == ',' || each == '{' ? 1 : 0;
    }
    long bytes =
        (long) BODY_COPIES * body.length
            + ELEMENT_BYTES * Math.min(elements, 2L * JsonRequests.MAX_ELEMENTS);
    held.release(Long.MAX_VALUE);
    if (!held.tryAdd(bytes)) {
      throw memory.refusal(bytes);
    }
  }

  /// Runs the method of `request` with the requests in `messages`.
  public void serve(GatewayRequest request, MessageRequests messages, GatewayResponse response) {
    var held = memory.open();
    var requests = messages.reader(RequestRules.at(request.path()), body -> hold(body, held));
    serve(request, requests, response, held);
  }

  private void serve(
      GatewayRequest request, Requests requests, GatewayResponse response, MemoryReservation held) {
    var method = methods.at(request.path());
    if (method == null) {
      held.close();
      GatewayErrors.send(response, Status.NOT_FOUND.withDescription("Not Found"));
    } else if (!request.method().equals("POST")) {
      held.close();
      GatewayErrors.send(response, Status.UNIMPLEMENTED.withDescription("Method Not Allowed"));
    } else {
      var _ = Thread.startVirtualThread(() -> run(method, request, requests, response, held));
    }
  }

  private void run(
      ServerMethodDefinition<?, ?> method,
      GatewayRequest request,
      Requests requests,
      GatewayResponse response,
      MemoryReservation held) {
    var name = method.getMethodDescriptor().getFullMethodName();
    boolean unary = method.getMethodDescriptor().getType() == MethodType.UNARY;
    var json = new JsonAnswer(response);
    var metadata = CallMetadata.of(request);
    var count = counts.newServerStreamTracer(name, metadata);
    var end = new AtomicBoolean();
    countStreams(request, unary ? 0 : 1);
    var context = Context.current().withCancellation();
    Context limited = context;
    try (held;
        context;
        var answers = new LocalAnswers()) {
      response.whenGone(answers::close);
      limited = limitTime(context, answers, CallMetadata.timeout(request));
      var type = MethodSpec.of(method.getMethodDescriptor()).getMethodDescriptor().getInputType();
      boolean single = method.getMethodDescriptor().getType().clientSendsOneMessage();
      var first = single ? requests.next(type) : null;
      if (single) {
        requests.checkEnd();
      }
      limited.run(() -> answers.start(methods, name, metadata, request.connection()));
      if (single) {
        var message = first == null ? DynamicMessage.getDefaultInstance(type) : first;
        received(count, message);
        answers.send(message);
        answers.halfClose();
        if (!unary && isOwn(request.path())) {
          var _ = Thread.startVirtualThread(() -> refuseFurther(requests, type, answers));
        }
      } else {
        var _ = Thread.startVirtualThread(() -> send(requests, type, answers, count));
      }
      if (unary) {
        var answer = sent(count, answers.next());
        ended(end, count, Status.OK);
        json.only(answer);
      } else {
        while (true) {
          json.next(sent(count, answers.next()));
        }
      }
    } catch (JsonException e) {
      var status = Status.INVALID_ARGUMENT.withDescription(e.getMessage());
      ended(end, count, status);
      GatewayErrors.send(response, status);
    } catch (StatusException e) {
      // The method may notice the deadline before the timer does.
      var deadline = limited.getDeadline();
      var status =
          deadline != null && deadline.isExpired() && !e.getStatus().isOk()
              ? EXCEEDED
              : e.getStatus();
      ended(end, count, status);
      end(unary, status, json, response);
    } catch (ConcordException e) {
      var status = ErrorStatuses.of(e);
      ended(end, count, status);
      GatewayErrors.send(response, status);
    } catch (IOException e) {
      LOG.debug("response ended path={} cause={}", request.path(), e.getMessage());
    } catch (RuntimeException e) {
      var status = Status.INTERNAL.withDescription("internal error");
      ended(end, count, status);
      LOG.error("request failed path={}", request.path(), e);
      end(!json.started(), status, json, response);
    } finally {
      countStreams(request, unary ? 0 : -1);
      ended(end, count, Status.CANCELLED);
    }
  }

  /// Counts the end of a call once, before its response.
  private static void ended(AtomicBoolean end, ServerStreamTracer count, Status status) {
    if (end.compareAndSet(false, true)) {
      count.streamClosed(status);
    }
  }

  /// Returns the context with the deadline, which admission control and forwarded calls read.
  private Context limitTime(Context context, LocalAnswers answers, @Nullable Duration timeout) {
    if (timeout == null) {
      return context;
    }
    timer.accept(timeout, () -> answers.end(EXCEEDED));
    var nanos = TimeUnit.NANOSECONDS;
    return context.withDeadlineAfter(nanos.convert(timeout), nanos, ForkJoinPool.commonPool());
  }

  private static void countStreams(GatewayRequest request, int change) {
    var connection = ClientConnection.of(request.connection());
    if (connection != null) {
      connection.countStreams(change);
    }
  }

  private static void received(ServerStreamTracer count, Message request) {
    count.inboundMessageRead(0, request.getSerializedSize(), request.getSerializedSize());
  }

  private static Object sent(ServerStreamTracer count, Object answer) {
    int bytes = ((Message) answer).getSerializedSize();
    count.outboundMessageSent(0, bytes, bytes);
    return answer;
  }

  /// Fails a stream with one request if a second one arrives over its WebSocket.
  private static void refuseFurther(Requests requests, Descriptor type, LocalAnswers answers) {
    try {
      if (requests.next(type) != null) {
        answers.end(Status.INVALID_ARGUMENT.withDescription(RequestRules.ONE_REQUEST));
      }
    } catch (JsonException e) {
      answers.end(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
    } catch (ConcordException e) {
      answers.end(ErrorStatuses.of(e));
    }
  }

  /// Passes the requests of a stream to its method. A request that etcd rejects ends them without
  /// an error, as in etcd.
  private static void send(
      Requests requests, Descriptor type, LocalAnswers answers, ServerStreamTracer count) {
    try {
      while (answers.awaitDemand()) {
        var next = requests.next(type);
        if (next == null) {
          break;
        }
        received(count, next);
        answers.send(next);
      }
    } catch (JsonException e) {
      if (e.isAcceptedByEtcd()) {
        answers.end(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
      } else {
        // The message quotes the request, which may be long and contain values.
        LOG.debug("request of a stream is wrong: {}", e.getMessage());
      }
    } catch (ConcordException e) {
      answers.end(ErrorStatuses.of(e));
    }
    answers.halfClose();
  }

  private static void end(boolean unary, Status status, JsonAnswer json, GatewayResponse response) {
    if (unary) {
      GatewayErrors.send(response, status);
      return;
    }
    try {
      if (!status.isOk()) {
        var error = "{\"error\":" + GatewayErrors.body(status) + "}\n";
        if (!json.started()) {
          response.start(GatewayErrors.httpStatus(status.getCode()), GatewayErrors.headers(status));
        }
        boolean _ = response.send(error.getBytes(java.nio.charset.StandardCharsets.UTF_8));
      } else {
        json.flush();
      }
      response.finish();
    } catch (IOException e) {
      LOG.debug("response ended cause={}", e.getMessage());
    }
  }
}
