package io.concordkv.edge.local;

import io.grpc.Status;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Receives the response of a call with one response.
public final class OneAnswer<A> implements LocalCall.Receiver {
  private final Consumer<A> done;
  private final Consumer<Status> failed;
  private final Consumer<Runnable> whenSent;

  /// The response, between its arrival and the end of the call; otherwise null.
  private @Nullable Object answer;

  /// @param done gets the response
  /// @param failed gets the status of a call without one
  public OneAnswer(Consumer<A> done, Consumer<Status> failed) {
    this(done, failed, Runnable::run);
  }

  /// @param whenSent runs a task when the response needs no more memory
  public OneAnswer(Consumer<A> done, Consumer<Status> failed, Consumer<Runnable> whenSent) {
    this.whenSent = whenSent;
    this.done = done;
    this.failed = failed;
  }

  @Override
  public void message(Object message) {
    answer = message;
  }

  @Override
  @SuppressWarnings("unchecked") // The method sends these messages.
  public void closed(Status status, Runnable sent) {
    if (!status.isOk()) {
      failed.accept(status);
    } else if (answer == null) {
      failed.accept(Status.INTERNAL.withDescription("no answer"));
    } else {
      done.accept((A) answer);
    }
    answer = null;
    // A refused request may be repeated many times for one call.
    if (status.isOk()) {
      whenSent.accept(sent);
    } else {
      sent.run();
    }
  }

  @Override
  public boolean ready() {
    return true;
  }
}
