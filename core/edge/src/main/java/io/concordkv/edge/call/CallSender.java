package io.concordkv.edge.call;

import io.concordkv.base.ConcordException;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.memory.ShedCalls;
import io.concordkv.edge.wire.StalenessHeader;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.auth.Principal;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The client of a stream.
public final class CallSender extends Caller {
  private final ServerCall<?, ?> call;
  private final Metadata headers;
  private final @Nullable Deadline deadline = Context.current().getDeadline();

  /// Whether the stream has started.
  private boolean begun;

  public CallSender(ServerCall<?, ?> call, Metadata headers) {
    this.call = call;
    this.headers = headers;
    AuditedCalls.name(call, this);
    StalenessHeader.restrict(call, headers);
  }

  @Override
  protected void identified(Principal user) {
    ClientConnection.usedBy(call.getAttributes(), user.name());
  }

  @Override
  public void shed(ConcordException why) {
    ShedCalls.shed(call, why);
  }

  @Override
  public long connection() {
    return CallClients.connection(call);
  }

  @Override
  public long remainingNanos() {
    return deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.NANOSECONDS);
  }

  @Override
  public void markBegun() {
    begun = true;
  }

  @Override
  public boolean hasBegun() {
    return begun;
  }

  @Override
  public String describeClient() {
    return CallClients.describe(call);
  }

  @Override
  public CallerCredentials credentials() {
    return CallCredentials.of(call, headers);
  }
}
