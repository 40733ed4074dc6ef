package io.concordkv.server.plugin;

import io.concordkv.edge.keyspace.KnownMembers;
import io.concordkv.edge.keyspace.NodeChannels;
import io.concordkv.proto.v1.RefreshValidatorsRequest;
import io.concordkv.proto.v1.RefreshValidatorsResponse;
import io.concordkv.proto.v1.ValidatorsGrpc;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Makes the other members read a change of validators at once. Each of them may get a commit for
/// any keyspace.
///
/// @param self the id of this member
public record ValidatorNotices(long self, KnownMembers members, NodeChannels channels) {
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /// Returns the names of the members that have not confirmed it. Blocks.
  ///
  /// @param remainingNanos the time until the deadline of the call that changes the validators
  List<String> send(long remainingNanos) {
    long patienceNanos = patienceNanos(remainingNanos);
    var asked = new LinkedHashMap<Long, Future<RefreshValidatorsResponse>>();
    members.all().stream()
        .filter(member -> member.id() != self && !member.witness())
        .forEach(member -> asked.put(member.id(), ask(member.id(), patienceNanos)));
    return asked.entrySet().stream()
        .filter(each -> !confirms(each.getKey(), each.getValue()))
        .map(each -> members.nameOf(each.getKey()))
        .toList();
  }

  /// The time to wait for a member. It leaves half of the remaining time for the response, so that
  /// a silent member does not hide the outcome of the change.
  static long patienceNanos(long remainingNanos) {
    return Math.min(PATIENCE_NANOS, remainingNanos / 2);
  }

  private Future<RefreshValidatorsResponse> ask(long member, long patienceNanos) {
    var channel = channels.to(List.of(member));
    return channel == null
        ? CompletableFuture.completedFuture(RefreshValidatorsResponse.getDefaultInstance())
        : ValidatorsGrpc.newFutureStub(channel)
            .withDeadlineAfter(patienceNanos, TimeUnit.NANOSECONDS)
            .refresh(RefreshValidatorsRequest.getDefaultInstance());
  }

  /// A wrong client URL may lead to another member.
  private static boolean confirms(long member, Future<RefreshValidatorsResponse> answer) {
    try {
      return answer.get().getMember() == member;
    } catch (ExecutionException silent) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
