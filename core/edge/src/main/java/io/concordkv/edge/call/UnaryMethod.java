package io.concordkv.edge.call;

import com.google.protobuf.Message;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.wire.ErrorStatuses;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Runs a method with one request and one response.
///
/// This is the hot path of the server. It replaces the stub of grpc-java: it needs no observer and
/// no stream wrapper per call, and it can end a call with an unreadable request with a chosen
/// status.
public final class UnaryMethod<Q extends Message, A>
    implements ServerCallHandler<ReceivedMessage<Q>, A> {
  /// Handles a request. Throws `ConcordException` to refuse it immediately; otherwise it must
  /// complete `call`, on any thread.
  public interface Method<Q, A> {
    void run(Q request, UnaryCall<A> call);
  }

  /// One more than a valid call sends, to detect a second message.
  private static final int REQUESTED_MESSAGES = 2;

  private final MethodSpec<Q, A> spec;
  private final Method<Q, A> method;
  private final LeaderRule leaderRule;
  private final MemberTypeRule memberTypeRule;
  private final PermissionRule permissionRule;
  private final Consumer<Q> check;
  private final KeyspaceMemory memory;
  private final SlowCalls slowCalls;
  private final MemoryAccount account;
  private final boolean waits;
  private final boolean reportsKeys;

  /// @param check throws `ConcordException` to refuse a request before its sender is known
  UnaryMethod(
      MethodSpec<Q, A> spec,
      Method<Q, A> method,
      LeaderRule leaderRule,
      MemberTypeRule memberTypeRule,
      PermissionRule permissionRule,
      Consumer<Q> check,
      KeyspaceMemory memory,
      SlowCalls slowCalls) {
    this.method = method;
    this.slowCalls = slowCalls;
    this.permissionRule = permissionRule;
    this.spec = spec;
    this.check = check;
    this.leaderRule = leaderRule;
    this.memberTypeRule = memberTypeRule;
    this.memory = memory;
    account = memory.of(spec);
    waits = spec.has(MethodTrait.WAITS);
    reportsKeys = spec.has(MethodTrait.REPORTS_KEYS);
  }

  @Override
  public ServerCall.Listener<ReceivedMessage<Q>> startCall(
      ServerCall<ReceivedMessage<Q>, A> call, Metadata headers) {
    call.request(REQUESTED_MESSAGES);
    return new Listener(call, headers);
  }

  private final class Listener extends ServerCall.Listener<ReceivedMessage<Q>> {
    private final ServerCall<ReceivedMessage<Q>, A> call;
    private final Metadata headers;
    private final boolean refused;
    private final CallEnd end;
    private @Nullable ReceivedMessage<Q> request;
    private boolean ended;

    /// The memory of the request, from its admission until the response has left.
    private @Nullable MemoryReservation open;

    Listener(ServerCall<ReceivedMessage<Q>, A> call, Metadata headers) {
      this.call = call;
      this.headers = headers;
      this.refused = leaderRule.refuses(headers);
      end = new CallEnd(call);
    }

    @Override
    public void onMessage(ReceivedMessage<Q> message) {
      if (request != null && !ended) {
        end(Status.INTERNAL.withDescription("Too many requests"));
      }
      request = message;
    }

    @Override
    public void onHalfClose() {
      if (ended) {
        return;
      }
      switch (request) {
        case null -> end(Status.INTERNAL.withDescription("Half-closed without a request"));
        case ReceivedMessage.Refused<Q>(var why) -> end(why);
        case ReceivedMessage.Message<Q>(var value, int bytes, long memoryBytes) -> {
          ended = true;
          // It may contain a password.
          request = null;
          var unary =
              new UnaryCall<>(
                  call, headers, bytes, end, slowCalls.start(spec, value, reportsKeys), memory);
          if (admit(memoryBytes, unary)) {
            run(value, unary);
          }
        }
      }
    }

    /// A request beyond the limit is refused before any work is done for it.
    private boolean admit(long requestBytes, UnaryCall<A> unary) {
      // A call that waits has copies of its keys.
      int copies = waits ? 3 : 1;
      long bytes =
          KeyspaceMemory.CALL_BYTES + KeyspaceMemory.bytes(headers) + copies * requestBytes;
      open = account.open();
      boolean admitted = open.tryAdd(bytes);
      if (!admitted && unary.outer.releases()) {
        open.close();
        open = memory.releases().open();
        admitted = open.tryAdd(bytes);
      }
      if (!admitted) {
        unary.fail(ErrorStatuses.of(account.refusal(bytes)));
      }
      return admitted;
    }

    @Override
    public void onCancel() {
      closed();
      end.cancelled();
    }

    @Override
    public void onComplete() {
      closed();
      end.closed();
    }

    private void closed() {
      if (open != null) {
        open.close();
      }
    }

    private void run(Q value, UnaryCall<A> unary) {
      var refusal = memberTypeRule.refusal(spec.members(value));
      if (refusal != null) {
        unary.fail(refusal);
        return;
      }
      if (refused) {
        unary.fail(ErrorCode.NO_LEADER);
        return;
      }
      try {
        if (permissionRule.appliesTo(spec.permission())) {
          check.accept(value);
          var needed = spec.permission(value);
          permissionRule.admit(spec, needed, unary.handle(_ -> {}), () -> execute(value, unary));
        } else {
          method.run(value, unary);
        }
      } catch (RuntimeException e) {
        unary.fault(e);
      }
    }

    private void execute(Q value, UnaryCall<A> unary) {
      try {
        method.run(value, unary);
      } catch (RuntimeException e) {
        unary.fault(e);
      }
    }

    private void end(Status why) {
      ended = true;
      call.close(why, new Metadata());
    }
  }
}
