#include "member_search.hpp"

#include <algorithm>
#include <utility>

#include "failure.hpp"

namespace concordkv::detail {

MemberSearch::MemberSearch(Core& core, const std::vector<Member*>& candidates, bool needs_leader,
                           std::chrono::milliseconds check_time, std::shared_ptr<Signal> signal)
    : core_(core), needs_leader_(needs_leader), patience_(check_time), signal_(std::move(signal)) {
  for (auto* member : candidates) {
    checks_.push_back({.member = member});
  }
}

void MemberSearch::begin(Check& check) {
  check.begun = true;
  check.running = check.member->check(core_.options(), signal_);
}

void MemberSearch::collect(Check& check, TimePoint now) {
  Status status = check.running->call->status();
  // An etcd sends none of these headers. A cluster has no history in its first moments.
  const bool has_keyspaces = status.named || !status.history.empty() || status.member || status.leader;
  if (core_.needs_keyspaces() && status.answered && !has_keyspaces) {
    status = no_keyspaces();
  }
  if (core_.needs_keyspaces() && status.prefixed) {
    check.member->connections().use_prefixed_paths();
  }
  if (status.code == Code::ok) {
    check.member->identify(status);
    core_.note_headers(status);
  }
  if (core_.is_outdated(status.generation)) {
    status = {.code = Code::unavailable, .text = "another cluster has become the primary"};
  }
  const auto begun = std::exchange(check.running, nullptr)->begun;
  check.leaderless = says_no_leader(status);
  // A server without the health service, or with an answer of its own, is alive.
  const bool serving = !check.leaderless && (status.answered || status.code == Code::unimplemented);
  check.member->note_passed(serving ? begun : TimePoint());
  if (serving) {
    check.member->served();
  } else if (!check.leaderless || needs_leader_) {
    check.failure = status;
    const bool silent = status.code == Code::deadline_exceeded && check.member->connections().connected();
    check.unreachable = !check.leaderless && !silent;
    check.again = now + pause;
    next_begin_ = now;
    return;
  }
  found_ = found_ == nullptr ? check.member : found_;
}

void MemberSearch::step(TimePoint now) {
  for (auto& check : checks_) {
    if (check.running && check.running->call->done()) {
      collect(check, now);
    } else if (check.begun && !check.running && !check.unreachable && now >= check.again) {
      begin(check);
    }
  }
  while (found_ == nullptr && begun_ < checks_.size() && now >= next_begin_) {
    begin(checks_[begun_++]);
    next_begin_ = now + patience_;
  }
}

TimePoint MemberSearch::next_step() const {
  auto next = begun_ < checks_.size() ? next_begin_ : TimePoint::max();
  for (const auto& check : checks_) {
    if (check.begun && !check.running && !check.unreachable) {
      next = std::min(next, check.again);
    }
  }
  return next;
}

bool MemberSearch::exhausted() const {
  return std::ranges::all_of(checks_, [](const Check& check) { return check.unreachable; });
}

Member* MemberSearch::leaderless() const {
  for (const auto& check : checks_) {
    if (check.leaderless) {
      return check.member;
    }
  }
  return nullptr;
}

Error MemberSearch::error(const std::string& call) const {
  std::vector<std::pair<const Member*, Status>> failures;
  for (const auto& check : checks_) {
    if (check.leaderless) {
      return rejected(call, *check.member, check.failure);
    }
    const bool held = check.running && check.running->call->waits_for_stream();
    failures.emplace_back(check.member, held ? no_free_stream() : check.failure);
  }
  return unreachable(call, failures);
}

}  // namespace concordkv::detail
