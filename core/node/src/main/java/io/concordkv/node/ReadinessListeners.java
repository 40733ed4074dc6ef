package io.concordkv.node;

import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.table.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/// Listeners for the readiness and the type of this member, and for its leader. On the loop.
final class ReadinessListeners implements ShardComponent {
  private final List<Runnable> whenReady = new ArrayList<>();
  private final List<Consumer<MemberType>> memberTypeObservers = new ArrayList<>();
  private final BooleanSupplier published;

  /// The current type of this member.
  private MemberType memberType;

  private final List<LongConsumer> leaderObservers = new ArrayList<>();

  /// The last known leader, or 0.
  private long leader;

  /// @param published whether this member has published itself, if it has to, and has applied a due
  ///   [FirstRevisionBump]
  ReadinessListeners(MemberType first, BooleanSupplier published) {
    this.published = published;
    memberType = first;
  }

  void whenReady(Runnable task) {
    whenReady.add(task);
    tellReady();
  }

  void observeMemberType(Consumer<MemberType> observer) {
    memberTypeObservers.add(observer);
    observer.accept(memberType);
  }

  void observeLeaderId(LongConsumer observer) {
    leaderObservers.add(observer);
    observer.accept(leader);
  }

  MemberType memberType() {
    return memberType;
  }

  /// A witness has no data, so it can neither read nor see the result of a write.
  boolean isWitness() {
    return memberType == MemberType.WITNESS;
  }

  /// Takes the type of the member `self` from `members`.
  ///
  /// @param otherwise its type if it is not among them
  void follow(List<Member> members, long self, MemberType otherwise) {
    var now =
        members.stream()
            .filter(each -> each.id() == self)
            .map(Member::type)
            .findFirst()
            .orElse(otherwise);
    if (memberType != now) {
      memberType = now;
      memberTypeObservers.forEach(observer -> observer.accept(now));
    }
  }

  @Override
  public void lead(KnownLeader now) {
    leader = now.leader();
    leaderObservers.forEach(observer -> observer.accept(leader));
    tellReady();
  }

  @Override
  public void sweep() {
    tellReady();
  }

  /// Runs the waiting tasks if a leader is known and this member is published.
  void tellReady() {
    if (leader != 0 && published.getAsBoolean() && !whenReady.isEmpty()) {
      var ready = List.copyOf(whenReady);
      whenReady.clear();
      ready.forEach(Runnable::run);
    }
  }
}
