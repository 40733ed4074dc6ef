package io.concordkv.edge.local;

import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The local calls that serve one call of a client. They end together. Any thread may call it.
///
/// Each call names the headers and the connection that prove its user, so it passes the same checks
/// as a call from the network.
public final class CallGroup {
  private final Context context;

  /// The open calls, with the tasks that end them.
  private final Map<Object, Runnable> open = new LinkedHashMap<>();

  /// The status that has ended the group, or null while it runs.
  private @Nullable Status end;

  /// @param context has the deadline of the calls
  public CallGroup(Context context) {
    this.context = context;
  }

  /// Sends a request whose one response goes to `answer`. Returns at once. After [#end], the call
  /// fails with `CANCELLED`.
  public <A> void send(
      LocalMethods methods,
      MethodDescriptor<?, A> method,
      Metadata headers,
      Attributes connection,
      MessageLite request,
      OneAnswer<A> answer) {
    context.run(() -> {
      var call = methods.start(method.getFullMethodName(), headers, connection, answer);
      if (add(call, call::cancel) == null) {
        call.send(new ParsedRequest(request));
        call.halfClose();
      } else {
        call.cancel();
      }
    });
  }

  /// Starts a call whose responses a thread waits for. Close the result.
  ///
  /// @param request the first request, or null if a stream sends it later
  /// @throws StatusException the reason of [#end], if the group has ended
  public LocalAnswers open(
      LocalMethods methods,
      MethodDescriptor<?, ?> method,
      Metadata headers,
      Attributes connection,
      @Nullable MessageLite request)
      throws StatusException {
    var answers = new LocalAnswers(this::remove);
    var ended = add(answers, answers::close);
    if (ended != null) {
      throw ended.asException();
    }
    context.run(() -> {
      answers.start(methods, method.getFullMethodName(), headers, connection);
      if (request != null) {
        answers.send(request);
      }
      if (method.getType().clientSendsOneMessage()) {
        answers.halfClose();
      }
    });
    return answers;
  }

  /// Returns null, or the reason why no call may start.
  private synchronized @Nullable Status add(Object call, Runnable stop) {
    if (end == null) {
      open.put(call, stop);
    }
    return end;
  }

  private synchronized void remove(LocalAnswers call) {
    open.remove(call);
  }

  /// Whether [#end] was called.
  public synchronized boolean ended() {
    return end != null;
  }

  /// Cancels all calls, and lets further ones fail. Returns false if the group has ended before.
  public boolean end(Status why) {
    List<Runnable> last;
    synchronized (this) {
      if (end != null) {
        return false;
      }
      end = why;
      last = List.copyOf(open.values());
      open.clear();
    }
    last.forEach(Runnable::run);
    return true;
  }
}
