package io.concordkv.client;

import java.util.List;

/// The members that can serve a call, and the choice of the first one.
interface MemberOrder {
  /// The preferred member first.
  List<MemberConnection> members();

  /// Further calls start at `member`, because it can serve them.
  void prefer(MemberConnection member);

  /// `member` has failed. Further calls start at another one, unless they do so already.
  void moveOnFrom(MemberConnection member);

  /// A single member, which no other can replace.
  static MemberOrder only(MemberConnection member) {
    return new MemberOrder() {
      @Override
      public List<MemberConnection> members() {
        return List.of(member);
      }

      @Override
      public void prefer(MemberConnection found) {}

      @Override
      public void moveOnFrom(MemberConnection failed) {}
    };
  }
}
