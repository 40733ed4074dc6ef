#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core.hpp"
#include "member_search.hpp"
#include "shard_routes.hpp"

namespace concordkv::detail {

/// Routes one call to a member that can serve it, in the thread of the caller.
///
/// 1. If the preferred member has just served a call, it gets the request. Otherwise a `MemberSearch` finds
///    a member before anything is sent.
/// 2. If a member refuses the call because of its role, or because it knows no leader, it has not executed
///    it. The search continues.
/// 3. If a repeatable call has no answer after a while, another member gets it, too, but only once. The first answer
///    counts. Without credit in the `HedgeBudget`, the first member must also miss a health check.
/// 4. A keyed write whose member misses a health check ends with an unknown outcome as soon as another member passes
///    one, so that `deliver` resends it there. With etcd, which would refuse that, the write keeps waiting.
///
/// Invariant: this class sends a change again only if no member can have executed it.
class CallRoute {
 public:
  /// @param answer an empty message of the type of the answer
  /// @param target replaces the preferred member until it fails this call
  CallRoute(Core& core, const Method& method, const MessageLite& request, const MessageLite& answer, Headers headers,
            Limit limit, ShardTarget target = {});

  /// @param history gets the header `concord-history` of the answer
  Result<std::unique_ptr<MessageLite>> run(std::string* history = nullptr);

 private:
  struct Copy {
    Member* member;
    std::shared_ptr<UnaryCall> call;
  };

  Result<std::unique_ptr<MessageLite>> route(std::string* history);
  void send(Member& member);
  [[nodiscard]] bool has_copy(const Member* member) const;
  void search();
  /// Handles the end of one copy. Returns the result of the call if it is final.
  std::optional<Result<std::unique_ptr<MessageLite>>> finish(Copy& copy);
  void search_after(Member& member, const Status& status);
  /// Returns false if a change must leave its silent member.
  bool step_search(TimePoint now);
  [[nodiscard]] Error late() const;

  Core& core_;
  const Method& method_;
  const MessageLite& request_;
  const MessageLite& answer_;
  Headers headers_;
  TimePoint deadline_;
  std::stop_token stop_;
  ShardTarget target_;
  std::shared_ptr<Signal> signal_ = std::make_shared<Signal>();
  /// Keeps the members alive while the endpoints change.
  Members known_;
  std::vector<Member*> members_;
  std::vector<Copy> copies_;
  /// Members that failed this call, the latest one last.
  std::vector<Member*> failed_;
  /// The number of pauses that the failures of each member have caused.
  std::map<const Member*, int> pauses_;
  std::optional<MemberSearch> search_;
  /// The time of the next search.
  TimePoint search_at_;
  /// Whether the last search found no reachable member.
  bool exhausted_ = false;
  /// Whether the budget has paid for a second copy, and whether that was sent.
  bool paid_ = false;
  bool hedged_ = false;
  /// The last refusal, or the result of a search without success.
  std::optional<Error> failure_;
  /// The last error that a member has sent, and the last one that named an unavailable shard.
  std::optional<Error> response_;
  std::optional<Error> shard_down_;
};

}  // namespace concordkv::detail
