package io.concordkv.node;

import io.concordkv.node.command.MemberType;
import io.concordkv.node.table.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/// Listeners for the readiness and the type of this member. On the loop.
final class ReadinessListeners {
  private final List<Runnable> whenReady = new ArrayList<>();
  private final List<Consumer<MemberType>> memberTypeObservers = new ArrayList<>();
  private MemberType memberType;

  ReadinessListeners(MemberType first) {
    memberType = first;
  }

  void whenReady(Runnable task) {
    whenReady.add(task);
  }

  void observeMemberType(Consumer<MemberType> observer) {
    memberTypeObservers.add(observer);
    observer.accept(memberType);
  }

  MemberType memberType() {
    return memberType;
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

  void ready() {
    if (!whenReady.isEmpty()) {
      var ready = List.copyOf(whenReady);
      whenReady.clear();
      ready.forEach(Runnable::run);
    }
  }
}
