package io.concordkv.edge.local;

import io.concordkv.edge.clients.ConnectionThread;
import io.concordkv.edge.memory.ShedCalls;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A call of a gRPC method from inside this process. Any thread may call its methods.
///
/// The listener of the method gets its events one at a time, as from the network: each event runs
/// on the thread that caused it, or on the one that runs the event before it.
public final class LocalCall<Q, A> extends ServerCall<Q, A> {
  /// Gets the responses of a call, in order. Its methods must not block.
  public interface Receiver {
    /// `answer` is a protobuf message.
    void message(Object answer);

    /// Called once, last. Run `sent` when the responses need no more memory in this process.
    void closed(Status status, Runnable sent);

    /// Whether the receiver wants more responses now. After `false`, it calls [#drained()] once it
    /// does.
    boolean ready();

    /// The method wants `count` more requests.
    default void wanted(int count) {}

    default void headers(Metadata headers) {}

    /// Called before [#closed], if the method has ended the call.
    default void trailers(Metadata trailers) {}
  }

  private static final Logger LOG = LoggerFactory.getLogger(LocalCall.class);

  private final ServerMethodDefinition<Q, A> method;
  private final Attributes attributes;
  private final Receiver receiver;
  private final Context context = Context.current();

  private final Queue<Runnable> events = new ConcurrentLinkedQueue<>();
  private final AtomicInteger waitingEvents = new AtomicInteger();

  // Only events use these fields.
  private ServerCall.Listener<Q> listener = new ServerCall.Listener<>() {};
  private final ArrayDeque<Q> requests = new ArrayDeque<>();

  /// The number of requests that the service has asked for and not got.
  private int wanted;

  /// Whether the service has yet to learn that no further request follows.
  private boolean lastRequestSent;

  /// Whether the call has ended, by either side.
  private boolean ended;

  /// Whether the call has ended without the service's consent.
  private volatile boolean cancelled;

  private LocalCall(ServerMethodDefinition<Q, A> method, Attributes attributes, Receiver receiver) {
    this.method = method;
    this.attributes = ConnectionThread.removeFrom(attributes);
    this.receiver = receiver;
  }

  /// Starts a call in the current context. Internal.
  public static <Q, A> LocalCall<Q, A> start(
      ServerMethodDefinition<Q, A> method,
      Metadata headers,
      Attributes attributes,
      Receiver receiver) {
    var call = new LocalCall<>(method, attributes, receiver);
    call.event(() -> call.listener = method.getServerCallHandler().startCall(call, headers));
    return call;
  }

  /// Sends an encoded request.
  public void send(InputStream request) {
    var parsed = method.getMethodDescriptor().parseRequest(request);
    event(() -> {
      requests.add(parsed);
      pass();
    });
  }

  /// Ends the requests.
  public void halfClose() {
    event(() -> {
      lastRequestSent = true;
      pass();
    });
  }

  /// Tells the method that the receiver wants more responses.
  public void drained() {
    event(() -> {
      if (!ended) {
        listener.onReady();
      }
    });
  }

  /// Ends the call, if it is open.
  public void cancel() {
    cancel(Status.CANCELLED);
  }

  private void cancel(Status why) {
    cancelled = true;
    event(() -> {
      if (!ended) {
        ended = true;
        listener.onCancel();
        receiver.closed(why, () -> {});
      }
    });
  }

  private void pass() {
    while (wanted > 0 && !requests.isEmpty() && !ended) {
      wanted--;
      listener.onMessage(requests.remove());
    }
    if (lastRequestSent && requests.isEmpty() && !ended) {
      lastRequestSent = false;
      listener.onHalfClose();
    }
  }

  private void event(Runnable event) {
    events.add(event);
    if (waitingEvents.getAndIncrement() == 0) {
      do {
        run(events.remove());
      } while (waitingEvents.decrementAndGet() > 0);
    }
  }

  /// As for a call from the network, an exception of the method ends only this call.
  private void run(Runnable event) {
    try {
      context.run(event);
    } catch (RuntimeException e) {
      LOG.error("call failed method={}", method.getMethodDescriptor().getFullMethodName(), e);
      if (!ended) {
        ended = true;
        cancelled = true;
        event(listener::onCancel);
        receiver.closed(Status.UNKNOWN, () -> {});
      }
    }
  }

  @Override
  public void request(int count) {
    receiver.wanted(count);
    event(() -> {
      wanted += count;
      pass();
    });
  }

  @Override
  public void sendHeaders(Metadata headers) {
    receiver.headers(headers);
  }

  @Override
  public void sendMessage(A message) {
    receiver.message(message);
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (ShedCalls.takeMark(status, trailers)) {
      cancel(status);
      return;
    }
    event(() -> {
      if (!ended) {
        ended = true;
        receiver.trailers(trailers);
        receiver.closed(status, () -> event(listener::onComplete));
      }
    });
  }

  @Override
  public boolean isReady() {
    return !cancelled && receiver.ready();
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public Attributes getAttributes() {
    return attributes;
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }
}
