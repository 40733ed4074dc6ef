package io.concordkv.node.api;

import io.concordkv.base.ConcordException;
import io.concordkv.node.auth.Principal;
import org.jspecify.annotations.Nullable;

/// The sender of a request. The node asks for its credentials only while permissions are enforced,
/// and then remembers the user that they prove.
public abstract class Caller {
  private static final CallerCredentials NONE = new CallerCredentials.None();

  /// A caller without credentials. With permissions enforced, it may do almost nothing.
  public static final Caller NOBODY = new Caller(Principal.NOBODY) {};

  /// The cluster itself, which may do everything. Never for requests of clients.
  public static final Caller CLUSTER = new Caller(Principal.CLUSTER) {};

  /// The user, once the credentials have proved one.
  private Principal principal;

  protected Caller() {
    this(Principal.NOBODY);
  }

  private Caller(Principal principal) {
    this.principal = principal;
  }

  public CallerCredentials credentials() {
    return NONE;
  }

  /// The age of the oldest acknowledged write that a read may miss, or 0 if it may miss none.
  public long maxStalenessNanos() {
    return 0;
  }

  /// The idempotency key of the call's write, or null if it has none.
  public @Nullable IdempotencyKey idempotencyKey() {
    return null;
  }

  /// The id of the client's connection, or 0 for a call of this process. Under overload,
  /// connections get fair shares of the slots.
  public long connection() {
    return 0;
  }

  /// The time until the client's deadline; [Long#MAX_VALUE]: it has none.
  public long remainingNanos() {
    return Long.MAX_VALUE;
  }

  /// Notes that admission control has accepted a request of the client's call.
  public void markBegun() {}

  /// Whether [#markBegun] was called. Rejecting a further request would waste the earlier ones.
  public boolean hasBegun() {
    return false;
  }

  /// Whether the rate limit has already counted the whole call, so that its requests are free.
  public boolean isCharged() {
    return false;
  }

  /// The address, user and program of the client, for operators. It is empty if they are unknown.
  public String describeClient() {
    return "";
  }

  /// Reports a delay of the latest request, before its response. A fast write reports none, unless
  /// the caller [#isTraced]. Report the steps of a request in the order of their times.
  public void delayed(RequestDelay step, long nanos) {}

  /// Whether the request finishes a call that has passed the admission, such as a waiting lock.
  public boolean isAdmitted() {
    return false;
  }

  /// Whether the caller wants the delays of fast requests, too.
  public boolean isTraced() {
    return false;
  }

  /// Lets a caller that assembles several responses provide the memory of the next one. It replaces
  /// the memory of an earlier call of this method.
  ///
  /// @return false if the node must reserve the memory
  /// @throws ConcordException if the caller lacks the memory
  public boolean providesAnswerMemory(long bytes) {
    return false;
  }

  /// Ends the call of a read or a stream at once, and discards its unsent responses. The circuit
  /// breaker calls it, on any thread.
  public void shed(ConcordException why) {}

  /// The proved user of the latest request.
  public final Principal principal() {
    return principal;
  }

  /// Called by the node after it has checked the credentials.
  public final void proved(Principal principal) {
    if (!this.principal.equals(principal)) {
      this.principal = principal;
      identified(principal);
    }
  }

  /// Runs on the loop when the proved user changes.
  protected void identified(Principal user) {}
}
