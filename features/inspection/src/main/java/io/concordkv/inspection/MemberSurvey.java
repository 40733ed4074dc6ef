package io.concordkv.inspection;

import com.google.protobuf.MessageLite;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.keyspace.KnownMembers;
import io.concordkv.edge.keyspace.MemberQuestions;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.table.Member;
import io.concordkv.proto.v1.SilentMember;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Responds to a call of `Inspection` with the help of the other members. Any thread may call it.
///
/// 1. The called member sends the same request to the others, with the credentials of the caller
///    ([MemberQuestions]). Each of them runs the same handler, where the survey only gives the
///    local response.
/// 2. After at most [#PATIENCE], the called member merges the responses that it has.
///
/// Invariants:
/// - It needs no quorum, and writes nothing to the log.
/// - Witnesses are neither asked nor named as silent: they know no users, and serve no clients.
/// - A response counts against the memory budget from its first byte until the call ends.
public final class MemberSurvey {
  /// Time limit for the responses of other members.
  public static final Duration PATIENCE = Duration.ofSeconds(1);

  /// Limit of the response of one member.
  public static final int MAX_ANSWER_BYTES = 4 << 20;

  /// The memory of the call itself covers an own response of this size, which passes an overload.
  private static final int SMALL_ANSWER_BYTES = 4 << 10;

  private static final Status OTHER_MEMBER =
      Status.FAILED_PRECONDITION.withDescription(
          "concordkv: its client URL leads to another member: correct --advertise-client-urls");

  private final long self;
  private final KnownMembers members;
  private final MemberQuestions questions;
  private final Supplier<ShardMap> map;

  /// Gives the response of this member alone, on any thread.
  public interface LocalAnswer<A> {
    /// Must complete `reply`, whose caller is that of the call.
    void give(Reply<A> reply);
  }

  /// @param self the id of this member
  public MemberSurvey(
      long self, KnownMembers members, MemberQuestions questions, Supplier<ShardMap> map) {
    this.self = self;
    this.members = members;
    this.questions = questions;
    this.map = map;
  }

  /// Responds to `call` from all members that serve `keyspace`: those with a replica, or all for
  /// the default keyspace and for a sharded one. An error of `local` fails the call.
  ///
  /// @param request the request for the other members
  /// @param merge runs on a virtual thread
  public <A extends MessageLite> void askAll(
      InspectedKeyspace keyspace,
      MessageLite request,
      UnaryCall<A> call,
      LocalAnswer<A> local,
      Function<MemberAnswers<A>, A> merge) {
    if (answersAlone(call, local)) {
      return;
    }
    var asked =
        others(keyspace).stream().map(member -> ask(member, keyspace, request, call)).toList();
    var all =
        CompletableFuture.allOf(
            asked.stream().map(AskedMember::ended).toArray(CompletableFuture<?>[]::new));
    local.give(
        call.handle(own -> {
          if (hold(own, keyspace, call)) {
            whenDone(all, call, () -> call.answer(merge.apply(collect(own, asked))));
          }
        }));
  }

  /// Responds to `call` with the response or the error of one member.
  ///
  /// @param member the id of the member to ask, or 0 for this one
  public <A> void askOne(
      long member,
      InspectedKeyspace keyspace,
      MessageLite request,
      UnaryCall<A> call,
      LocalAnswer<A> local) {
    if (answersAlone(call, local)) {
      return;
    }
    var known = members.all().stream().filter(each -> each.id() == member).findFirst();
    if (member == 0 || member == self) {
      local.give(call.handle(call::answer));
    } else if (known.isEmpty()) {
      call.fail(ErrorCode.MEMBER_NOT_FOUND);
    } else {
      var asked = ask(known.get(), keyspace, request, call);
      whenDone(
          asked.ended(),
          call,
          () -> {
            var answer = asked.answer();
            if (answer == null) {
              call.fail(asked.failure());
            } else {
              call.answer(answer);
            }
          });
    }
  }

  /// Handles the question of another member. Returns false for the call of a client.
  private <A> boolean answersAlone(UnaryCall<A> call, LocalAnswer<A> local) {
    if (!MemberQuestions.isQuestion(call.headers())) {
      return false;
    }
    if (MemberQuestions.isFor(call.headers(), self)) {
      local.give(call.handle(call::answer));
    } else {
      call.fail(OTHER_MEMBER);
    }
    return true;
  }

  private List<Member> others(InspectedKeyspace keyspace) {
    var replica = keyspace.replica();
    boolean all = replica == null || replica.id() == ShardMap.DEFAULT_SHARD;
    var placed =
        all
            ? List.<Long>of()
            : keyspace.shards(map.get()).stream()
                .flatMap(each -> each.placement().stream())
                .toList();
    return members.all().stream()
        .filter(member -> member.id() != self && !member.witness())
        .filter(member -> all || placed.contains(member.id()))
        .toList();
  }

  private <A> AskedMember<A> ask(
      Member member, InspectedKeyspace keyspace, MessageLite request, UnaryCall<A> call) {
    var memory = keyspace.memory().answers().open();
    call.whenSent(memory::close);
    var asked = new AskedMember<A>(member, memory);
    var received = call.serverCall();
    var known = map.get().keyspace(ShardName.parse(keyspace.name()).keyspace());
    boolean ownUsers = known != null && known.isTenant();
    asked.start(
        questions.open(member.id(), received, asked.options()),
        questions.headers(member.id(), received, call.headers(), keyspace.name(), ownUsers),
        request);
    return asked;
  }

  private <A> MemberAnswers<A> collect(A own, List<AskedMember<A>> asked) {
    var answers = new ArrayList<MemberAnswers.Answered<A>>();
    var silent = new ArrayList<SilentMember>();
    answers.add(new MemberAnswers.Answered<>(self, members.nameOf(self), own));
    for (var each : asked) {
      var answer = each.answer();
      if (answer == null) {
        silent.add(each.silence());
      } else {
        answers.add(new MemberAnswers.Answered<>(each.member().id(), each.member().name(), answer));
      }
    }
    return new MemberAnswers<>(answers, silent);
  }

  /// Counts the response of this member until the call ends. Returns false if it has refused the
  /// call.
  private static boolean hold(MessageLite own, InspectedKeyspace keyspace, UnaryCall<?> call) {
    long bytes = (long) AskedMember.PARSED_BYTES * own.getSerializedSize();
    if (own.getSerializedSize() <= SMALL_ANSWER_BYTES) {
      return true;
    }
    var memory = keyspace.memory().answers().open();
    call.whenSent(memory::close);
    boolean held = memory.tryAdd(bytes);
    if (!held) {
      call.fail(ErrorStatuses.of(keyspace.memory().answers().refusal(bytes)));
    }
    return held;
  }

  private static void whenDone(CompletableFuture<?> future, UnaryCall<?> call, Runnable finish) {
    var _ = future.thenRun(() -> call.attemptAside(finish));
  }
}
