package io.concordkv.edge.call;

import io.concordkv.base.ConcordException;
import io.concordkv.edge.auth.CallPermission;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.access.AccessControl;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/// Refuses calls whose sender lacks the permission for the method. Permissions for keys are checked
/// by the node.
public final class PermissionRule {
  /// Runs `next` if the caller has the permission, otherwise fails `reply`.
  public interface Admission {
    void admit(CallPermission permission, Reply<?> reply, Runnable next);
  }

  private final Admission admission;

  /// Written by the node's loop, read by any thread. True until the node has said otherwise, so
  /// that no call slips through at the start.
  private volatile boolean enforced = true;

  /// `observe` registers a listener, which receives at once and after every change whether
  /// permissions are enforced.
  public PermissionRule(Consumer<Consumer<Boolean>> observe, Admission admission) {
    this.admission = admission;
    observe.accept(now -> enforced = now);
  }

  /// A rule that admits all callers.
  public static PermissionRule none() {
    return new PermissionRule(observer -> observer.accept(false), (_, _, next) -> next.run());
  }

  public static PermissionRule of(AccessControl access) {
    return new PermissionRule(
        access::observe,
        (permission, reply, next) -> {
          switch (permission) {
            case ANYBODY -> next.run();
            case CONTENT -> access.prepare(reply.caller(), next);
            case USER -> access.requireUser(reply, next);
            case ROOT -> access.requireRoot(reply, next);
            case LATEST_ROOT -> access.requireLatestRoot(reply, next);
          }
        });
  }

  /// Whether the sender of a call must have `permission` before the call runs.
  boolean appliesTo(CallPermission permission) {
    return switch (permission) {
      case ANYBODY, CONTENT -> false;
      case USER, ROOT -> enforced;
      case LATEST_ROOT -> true;
    };
  }

  /// Runs `next` on the node's loop, or fails `reply`.
  void admit(MethodSpec<?, ?> spec, CallPermission permission, Reply<?> reply, Runnable next) {
    boolean needsRoot =
        permission == CallPermission.ROOT || permission == CallPermission.LATEST_ROOT;
    admission.admit(permission, needsRoot ? NamedDenial.ofRoot(spec, reply) : reply, next);
  }

  /// Wraps the handler of a stream. It starts after the permission is checked and the node knows
  /// the session of the client, so that the node can decide about each message at once.
  public <Q, A> ServerCallHandler<Q, A> guard(
      MethodSpec<?, ?> spec, ServerCallHandler<Q, A> handler) {
    return guardFor(spec, spec.permission(), _ -> handler);
  }

  /// Checks `permission` for a call of `spec`, and then starts the handler for the proved caller.
  public <Q, A> ServerCallHandler<Q, A> guardFor(
      MethodSpec<?, ?> spec,
      CallPermission permission,
      Function<Caller, ServerCallHandler<Q, A>> handler) {
    return permission == CallPermission.ANYBODY
        ? handler.apply(Caller.NOBODY)
        : guardWith((reply, next) -> admit(spec, permission, reply, next), handler);
  }

  /// Starts the handler for the proved caller after `check`, which runs its task or fails its
  /// reply.
  public <Q, A> ServerCallHandler<Q, A> guardWith(
      BiConsumer<Reply<?>, Runnable> check, Function<Caller, ServerCallHandler<Q, A>> handler) {
    return (call, headers) -> {
      if (!enforced) {
        return handler.apply(Caller.NOBODY).startCall(call, headers);
      }
      var late = new LateListener<Q>();
      var sender = new CallSender(call, headers);
      check.accept(
          new StartReply(call, sender),
          Context.current().wrap(() -> late.start(handler.apply(sender).startCall(call, headers))));
      return late;
    };
  }

  /// Closes a call that may not start.
  private record StartReply(ServerCall<?, ?> call, Caller caller) implements Reply<Void> {
    @Override
    public void done(Void nothing) {}

    @Override
    public void failed(ConcordException error) {
      call.close(ErrorStatuses.of(error), new Metadata());
    }

    @Override
    public boolean cancelled() {
      return call.isCancelled();
    }
  }
}
