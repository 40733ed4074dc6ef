package io.concordkv.edge.local;

import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The responses of one local call. A thread takes them one by one, and waits for each. The call
/// pauses while a response waits here, and keeps the memory of a response until the thread asks for
/// the next one. Close it to release the call.
public final class LocalAnswers implements LocalCall.Receiver, AutoCloseable {
  private final BlockingQueue<Object> arrived = new LinkedBlockingQueue<>();

  /// The requests that the method wants and has not got.
  private final Semaphore demand = new Semaphore(0);

  /// The call, or null before its start.
  private @Nullable LocalCall<?, ?> call;

  /// Whether the reading thread has had a response.
  private boolean taken;

  private boolean closed;

  /// Whether the call has ended.
  private boolean over;

  /// Releases the memory of the last response.
  private Runnable sent = () -> {};

  private final Consumer<LocalAnswers> whenClosed;

  public LocalAnswers() {
    this(_ -> {});
  }

  LocalAnswers(Consumer<LocalAnswers> whenClosed) {
    this.whenClosed = whenClosed;
  }

  public void start(LocalMethods methods, String method, Metadata headers, Attributes attributes) {
    var started = methods.start(method, headers, attributes, this);
    boolean late;
    synchronized (this) {
      call = started;
      late = closed;
    }
    if (late) {
      started.cancel();
    }
  }

  public void send(MessageLite request) {
    started().send(encoded(request));
  }

  /// Encodes a request for [LocalCall#send].
  public static InputStream encoded(MessageLite request) {
    return new Encoded(request.toByteArray());
  }

  /// An encoded message. The mark tells the method its length before it reads.
  private static final class Encoded extends ByteArrayInputStream implements KnownLength {
    Encoded(byte[] message) {
      super(message);
    }
  }

  /// Waits until the method wants another request. Returns false if the call has ended.
  public boolean awaitDemand() {
    demand.acquireUninterruptibly();
    synchronized (this) {
      return !over;
    }
  }

  public void halfClose() {
    started().halfClose();
  }

  /// Returns the next response, or throws the status of the call if it has ended.
  public <A> A next(MethodDescriptor<?, A> method) throws StatusException {
    @SuppressWarnings("unchecked") // The method of this name sends these messages.
    var answer = (A) next();
    return answer;
  }

  /// Returns the next response of any method, or throws the status of the call if it has ended.
  public Object next() throws StatusException {
    try {
      if (taken && arrived.isEmpty()) {
        started().drained();
      }
      var next = arrived.take();
      if (next instanceof Status status) {
        arrived.add(status);
        throw status.asException();
      }
      taken = true;
      return next;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asException();
    }
  }

  private synchronized LocalCall<?, ?> started() {
    if (call == null) {
      throw new IllegalStateException("the call has not started");
    }
    return call;
  }

  @Override
  public void message(Object answer) {
    arrived.add(answer);
  }

  @Override
  public void closed(Status status, Runnable whenSent) {
    boolean late;
    synchronized (this) {
      sent = whenSent;
      late = closed;
      over = true;
    }
    arrived.add(status);
    demand.release();
    if (late) {
      whenSent.run();
    }
  }

  @Override
  public void wanted(int count) {
    demand.release(count);
  }

  @Override
  public boolean ready() {
    return arrived.isEmpty();
  }

  /// Ends the call, if it is open. A waiting thread gets the status `CANCELLED`.
  @Override
  public void close() {
    end(Status.CANCELLED);
  }

  /// Ends the call, if it is open. A waiting thread gets the status `why`.
  public void end(Status why) {
    LocalCall<?, ?> last;
    Runnable release;
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      over = true;
      last = call;
      release = sent;
    }
    whenClosed.accept(this);
    arrived.add(why);
    demand.release();
    if (last != null) {
      last.cancel();
    }
    release.run();
  }
}
