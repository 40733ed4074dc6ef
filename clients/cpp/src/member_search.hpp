#pragma once

#include <memory>
#include <utility>
#include <vector>

#include "core.hpp"

namespace concordkv::detail {

/// Finds a member that can serve a call, without sending the call.
///
/// Members are checked in order. The next check starts when one fails or has no answer within the patience.
/// The first success wins. A silent member and one without a leader are checked again after a pause; an
/// unreachable one is not.
class MemberSearch {
 public:
  /// The usual `check_time`.
  static constexpr std::chrono::milliseconds patience{100};
  static constexpr std::chrono::milliseconds pause{50};

  /// @param candidates the preferred one first
  /// @param check_time time without an answer after which the next member is checked, too
  /// @param signal wakes the caller of `step` when a check ends
  MemberSearch(Core& core, const std::vector<Member*>& candidates, bool needs_leader,
               std::chrono::milliseconds check_time, std::shared_ptr<Signal> signal);

  /// Collects answers and starts the checks that are due.
  void step(TimePoint now);
  /// The time of the next step, if no check ends before.
  [[nodiscard]] TimePoint next_step() const;

  /// Returns null as long as no member can serve.
  [[nodiscard]] Member* found() const noexcept { return found_; }
  /// Whether no member is reachable.
  [[nodiscard]] bool exhausted() const;
  /// A member that answers but knows no leader, or null.
  [[nodiscard]] Member* leaderless() const;
  /// Describes why no member can serve.
  [[nodiscard]] Error error(const std::string& call) const;

 private:
  struct Check {
    Member* member;
    std::shared_ptr<HealthCheck> running = {};
    TimePoint again = {};
    Status failure = {.code = Code::deadline_exceeded};
    bool begun = false;
    bool leaderless = false;
    bool unreachable = false;
  };

  void begin(Check& check);
  void collect(Check& check, TimePoint now);

  Core& core_;
  bool needs_leader_;
  std::chrono::milliseconds patience_;
  std::shared_ptr<Signal> signal_;
  std::vector<Check> checks_;
  std::size_t begun_ = 0;
  TimePoint next_begin_;
  Member* found_ = nullptr;
};

}  // namespace concordkv::detail
