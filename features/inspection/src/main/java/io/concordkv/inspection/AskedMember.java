package io.concordkv.inspection;

import com.google.protobuf.MessageLite;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.node.table.Member;
import io.concordkv.proto.v1.SilentMember;
import io.concordkv.proto.v1.SilentMember.Reason;
import io.concordkv.tls.context.TlsFailure;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// The question of a [MemberSurvey] to one other member, and its outcome.
final class AskedMember<A> extends ClientCall.Listener<A> {
  /// Estimated memory of a parsed response for each byte on the wire.
  static final int PARSED_BYTES = 8;

  private static final int MAX_MESSAGE_CHARS = 500;

  private final Member member;
  private final MemoryReservation memory;
  private final CompletableFuture<Status> ended = new CompletableFuture<>();
  private volatile @Nullable ClientCall<byte[], A> call;
  private volatile @Nullable A answer;
  private volatile boolean lacksMemory;

  /// @param memory grows while the response arrives
  AskedMember(Member member, MemoryReservation memory) {
    this.member = member;
    this.memory = memory;
  }

  /// The limits of the call, for its time and for its memory.
  CallOptions options() {
    return CallOptions.DEFAULT
        .withDeadlineAfter(MemberSurvey.PATIENCE)
        .withMaxInboundMessageSize(MemberSurvey.MAX_ANSWER_BYTES)
        .withStreamTracerFactory(
            new ClientStreamTracer.Factory() {
              @Override
              public ClientStreamTracer newClientStreamTracer(
                  ClientStreamTracer.StreamInfo info, Metadata headers) {
                return new ClientStreamTracer() {
                  @Override
                  public void inboundWireSize(long bytes) {
                    arrived(bytes);
                  }
                };
              }
            });
  }

  private void arrived(long bytes) {
    var open = call;
    if (open != null && !memory.tryAdd(PARSED_BYTES * bytes)) {
      lacksMemory = true;
      open.cancel("no memory for the response", null);
    }
  }

  /// @param question the call to the member, or null if it has no address
  void start(@Nullable ClientCall<byte[], A> question, Metadata headers, MessageLite request) {
    if (question == null) {
      ended.complete(Status.UNAVAILABLE);
      return;
    }
    call = question;
    question.start(this, headers);
    question.sendMessage(request.toByteArray());
    question.halfClose();
    question.request(1);
  }

  @Override
  public void onMessage(A message) {
    answer = message;
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    ended.complete(status);
  }

  Member member() {
    return member;
  }

  /// Completes within [MemberSurvey#PATIENCE]. The next methods need its end.
  CompletableFuture<?> ended() {
    return ended;
  }

  /// The member's response, or null if it was silent.
  @Nullable A answer() {
    return ended.join().isOk() && !lacksMemory ? answer : null;
  }

  SilentMember silence() {
    var status = ended.join();
    var reason = reason(status);
    var cause = status.getCause();
    var message =
        switch (reason) {
          case NO_ADDRESS ->
              member.started() ? "it has no client URL with http or https" : "it has never run";
          case TIMEOUT -> "no response within one second";
          case OLDER_RELEASE -> "it runs an older release";
          case UNREACHABLE, REFUSED, UNRECOGNIZED -> {
            if (lacksMemory) {
              yield "the called member has no memory for the response";
            }
            yield cause == null
                ? String.valueOf(status.getDescription())
                : TlsFailure.reason(cause);
          }
        };
    return SilentMember.newBuilder()
        .setId(member.id())
        .setName(member.name())
        .setReason(reason)
        .setMessage(message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS)))
        .build();
  }

  private Reason reason(Status status) {
    if (call == null) {
      return Reason.NO_ADDRESS;
    }
    return switch (status.getCode()) {
      case DEADLINE_EXCEEDED -> Reason.TIMEOUT;
      case UNIMPLEMENTED -> Reason.OLDER_RELEASE;
      default ->
          // The errors of a server have its prefix; those of a connection have none.
          lacksMemory || status.getCode() != Status.Code.UNAVAILABLE || isOfServer(status)
              ? Reason.REFUSED
              : Reason.UNREACHABLE;
    };
  }

  private static boolean isOfServer(Status status) {
    var text = String.valueOf(status.getDescription());
    return text.startsWith("etcdserver:") || text.startsWith("concordkv:");
  }

  /// The error for a call that needs the response of this member.
  Status failure() {
    var silence = silence();
    var status = ended.join();
    if (silence.getReason() == Reason.REFUSED && !lacksMemory && !status.isOk()) {
      return status;
    }
    var name = member.started() ? member.name() : Long.toHexString(member.id());
    return (silence.getReason() == Reason.OLDER_RELEASE
            ? Status.FAILED_PRECONDITION
            : Status.UNAVAILABLE)
        .withDescription(
            "concordkv: the member " + name + " does not respond: " + silence.getMessage());
  }
}
