package io.concordkv.member.copy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.wiring.Completion;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.node.copy.ClusterCall;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.proto.v1.JournalRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/// A [ClusterLink] through the service `Journals`.
///
/// @param client of the default keyspace, with the role `root`
/// @param loop runs the completions
public record RemoteLink(ConcordClient client, Scheduler loop) implements ClusterLink {
  @Override
  public void send(ClusterCall call, Bytes request, Completion<Bytes> reply) {
    var message =
        JournalRequest.newBuilder()
            .setCall(call.name())
            .setPayload(ByteStrings.of(request))
            .build();
    var _ =
        CompletableFuture.completedFuture(message)
            .thenCompose(
                each -> client.internal().journals().send(each, call.writes(), call.timeout()))
            .whenComplete((answer, failure) ->
                loop.post(() -> {
                  if (failure == null) {
                    reply.done(ByteStrings.of(answer.getPayload()));
                  } else {
                    reply.failed(error(failure));
                  }
                }));
  }

  /// Converts the error of the server. Without a response, it is a timeout.
  private static ConcordException error(Throwable failure) {
    if (failure instanceof CompletionException && failure.getCause() != null) {
      return error(failure.getCause());
    }
    var text = String.valueOf(failure.getMessage());
    if (!(failure instanceof ClientException.Rejected rejected)) {
      return new ConcordException(ErrorCode.TIMEOUT, text);
    } else if (rejected.isUnsupported()) {
      return new ConcordException(ErrorCode.MEMBERS_TOO_OLD);
    }
    var code =
        ServerErrors.isTooLarge(rejected)
            ? ErrorCode.REQUEST_TOO_LARGE
            : ServerErrors.codeOf(rejected);
    var unnamed = rejected.isTemporary() ? ErrorCode.TIMEOUT : ErrorCode.BAD_JOURNAL_CALL;
    return new ConcordException(code == null ? unnamed : code, text);
  }
}
