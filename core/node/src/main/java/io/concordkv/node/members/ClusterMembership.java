package io.concordkv.node.members;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.requests.LinearizableReads;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.RequestDispatcher;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.Member;
import java.time.Duration;
import java.util.List;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// The members of the cluster. Changes go through the log one at a time, and the leader makes the
/// same checks as etcd. Any thread may call it.
public final class ClusterMembership {
  /// Time for which a removal waits for the replicas on the member. It is shorter than the timeout
  /// of etcd's clients, so that they see the reason.
  private static final Duration DEPARTURE = Duration.ofSeconds(3);

  private static final Duration RETRY = Duration.ofMillis(200);

  /// Maximum number of keyspaces that an error names.
  private static final int MAX_NAMED = 10;

  private final Env env;
  private final RequestDispatcher requests;
  private final ShardStateMachine shard;
  private final LinearizableReads reads;
  private final PendingWrites writes;
  private final Supplier<Header> header;

  /// Returns the keyspaces that still need a member, for the error of its removal.
  private final LongFunction<List<String>> stranded;

  /// The result of adding a member.
  public record Added(Member member, List<Member> members) {
    public Added {
      members = List.copyOf(members);
    }
  }

  /// The result of a replacement. The replaced members stay in `members` until the change is
  /// complete.
  public record Replaced(List<Member> successors, List<Member> members) {
    public Replaced {
      successors = List.copyOf(successors);
      members = List.copyOf(members);
    }
  }

  /// @param header makes the header of responses without a revision
  public ClusterMembership(
      Env env,
      RequestDispatcher requests,
      ShardStateMachine shard,
      LinearizableReads reads,
      PendingWrites writes,
      Supplier<Header> header,
      LongFunction<List<String>> stranded) {
    this.stranded = stranded;
    this.env = env;
    this.requests = requests;
    this.shard = shard;
    this.reads = reads;
    this.writes = writes;
    this.header = header;
  }

  public void list(boolean linearizable, Reply<Answer<List<Member>>> reply) {
    requests.start(
        reply,
        caller -> {
          if (linearizable) {
            reads.await(caller, () -> members(caller));
          } else {
            members(caller);
          }
        });
  }

  /// `peerUrls` are valid and sorted.
  public void add(List<String> peerUrls, MemberType type, Reply<Answer<Added>> reply) {
    requests.start(
        reply,
        caller -> {
          long id = freshId(peerUrls);
          writes.submit(
              new Command.AddMember(id, peerUrls, type),
              caller,
              () -> {
                var added = Member.unstarted(id, peerUrls, type);
                caller.done(new Answer<>(header.get(), new Added(added, shard.members())));
              });
        });
  }

  /// Removes a member. Its replicas of keyspaces first move to other members. Fails with
  /// `KEYSPACE_NEEDS_MEMBER` if this takes longer than a call; they move nevertheless. Fails with
  /// `KEYSPACE_WITHOUT_QUORUM` if they cannot move.
  public void remove(long member, Reply<Answer<List<Member>>> reply) {
    requests.start(
        reply,
        caller ->
            leave(
                new Command.RemoveMember(member),
                caller,
                () -> members(caller),
                env.clock().nanos() + DEPARTURE.toNanos()));
  }

  /// Repeats a change that the leader refuses because keyspaces still need the leaving members.
  private void leave(
      Command.Membership command, Reply<?> caller, Runnable done, long deadlineNanos) {
    writes.submit(
        command,
        new RequestStep<>(
            caller,
            _ -> {},
            failed -> {
              var explained = explained(command, failed);
              if (failed.code() == ErrorCode.KEYSPACE_NEEDS_MEMBER
                  && env.clock().nanos() - deadlineNanos < 0) {
                env.loop().afterOrAtEnd(RETRY, () -> leave(command, caller, done, deadlineNanos));
              } else {
                caller.failed(explained);
              }
            }),
        done);
  }

  /// Adds the names of the keyspaces without a quorum to a refusal. The leader sends only a code.
  private ConcordException explained(Command.Membership command, ConcordException failed) {
    if (failed.code() != ErrorCode.KEYSPACE_NEEDS_MEMBER) {
      return failed;
    }
    Stream<Long> leaving =
        switch (command) {
          case Command.RemoveMember(var member) -> Stream.of(member);
          case Command.ReplaceMembers(var all) -> all.stream().map(Command.Succession::member);
          default -> Stream.empty();
        };
    var names = leaving.flatMap(member -> stranded.apply(member).stream()).distinct().toList();
    if (names.isEmpty()) {
      return failed;
    }
    return new ConcordException(
        ErrorCode.KEYSPACE_WITHOUT_QUORUM,
        "%s: %s%s. Start their members. If these are lost, so is the data: `concord keyspace drop NAME` frees the member"
            .formatted(
                ErrorCode.KEYSPACE_WITHOUT_QUORUM.message(),
                String.join(", ", names.subList(0, Math.min(MAX_NAMED, names.size()))),
                names.size() > MAX_NAMED ? " and " + (names.size() - MAX_NAMED) + " more" : ""));
  }

  /// Replaces members by others in one change. A successor 0 is a new member, which gets an id; its
  /// URLs are valid and sorted.
  public void replace(List<Command.Succession> wanted, Reply<Answer<Replaced>> reply) {
    requests.start(
        reply,
        caller -> {
          var successions = wanted.stream().map(this::named).toList();
          leave(
              new Command.ReplaceMembers(successions),
              caller,
              () ->
                  caller.done(
                      new Answer<>(
                          header.get(), new Replaced(successors(successions), shard.members()))),
              env.clock().nanos() + DEPARTURE.toNanos());
        });
  }

  private Command.Succession named(Command.Succession each) {
    return each.promotes()
        ? each
        : new Command.Succession(each.member(), freshId(each.peerUrls()), each.peerUrls());
  }

  /// Empty if the successors were removed in the meantime.
  private List<Member> successors(List<Command.Succession> successions) {
    return successions.stream()
        .flatMap(each -> Stream.ofNullable(shard.member(each.successor())))
        .toList();
  }

  /// Submits an addition or a replacement whose new ids the caller has chosen.
  public void submit(Command.Membership command, Reply<Answer<List<Member>>> reply) {
    requests.start(
        reply,
        caller ->
            leave(
                command, caller, () -> members(caller), env.clock().nanos() + DEPARTURE.toNanos()));
  }

  /// A learner becomes a voter.
  public void promote(long member, Reply<Answer<List<Member>>> reply) {
    change(new Command.PromoteMember(member), reply);
  }

  /// As in etcd, an invalid URL is stored; the member is then unreachable there.
  public void update(long member, List<String> peerUrls, Reply<Answer<List<Member>>> reply) {
    change(new Command.UpdateMember(member, peerUrls), reply);
  }

  private void change(Command.Membership command, Reply<Answer<List<Member>>> reply) {
    requests.start(reply, caller -> writes.submit(command, caller, () -> members(caller)));
  }

  private void members(Reply<Answer<List<Member>>> reply) {
    reply.done(new Answer<>(header.get(), shard.members()));
  }

  /// Ids are never reused. A member that is added in the second of its removal gets the id of a
  /// later second.
  private long freshId(List<String> peerUrls) {
    long second = env.clock().wall().getEpochSecond();
    long id = ClusterIds.added(peerUrls, second);
    while (id == 0 || shard.wasRemoved(id) || shard.member(id) != null) {
      second++;
      id = ClusterIds.added(peerUrls, second);
    }
    return id;
  }
}
