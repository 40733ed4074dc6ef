#include "call_route.hpp"

#include <algorithm>
#include <string_view>
#include <utility>

#include "backoff.hpp"
#include "failure.hpp"
#include "key_slots.hpp"

namespace concordkv::detail {

namespace {

/// Time without an answer after which another member gets a repeatable call.
constexpr std::chrono::milliseconds copy_after{500};

Status silence() { return {.code = Code::deadline_exceeded, .text = "no response in time"}; }

bool contains(const std::vector<Member*>& members, const Member* member) {
  return std::ranges::find(members, member) != members.end();
}

}  // namespace

CallRoute::CallRoute(Core& core, const Method& method, const MessageLite& request, const MessageLite& answer,
                     Headers headers, Limit limit, ShardTarget target)
    : core_(core),
      method_(method),
      request_(request),
      answer_(answer),
      headers_(std::move(headers)),
      deadline_(limit.deadline),
      stop_(std::move(limit.stop)),
      target_(std::move(target)),
      known_(core.members()) {
  members_.reserve(known_.size());
  for (const auto& member : known_) {
    members_.insert(member == target_.member ? members_.begin() : members_.end(), member.get());
  }
  headers_.needs_leader = method.kind.needs_leader;
}

Result<std::unique_ptr<MessageLite>> CallRoute::run(std::string* history) {
  auto result = route(history);
  if (!result) {
    return unexpected(caused_by(std::move(result).error(), shard_down_));
  }
  return result;
}

Result<std::unique_ptr<MessageLite>> CallRoute::route(std::string* history) {
  const std::stop_callback wake(stop_, [this] { signal_->notify(); });
  if (!stop_.stop_requested() && Clock::now() < deadline_ && members_.front()->fresh()) {
    send(*members_.front());
  }
  while (true) {
    for (std::size_t i = 0; i < copies_.size(); i++) {
      if (copies_[i].call->done()) {
        Copy copy = std::move(copies_[i]);
        copies_.erase(copies_.begin() + static_cast<std::ptrdiff_t>(i--));
        if (auto result = finish(copy)) {
          if (history != nullptr) {
            *history = copy.call->status().history;
          }
          return std::move(*result);
        }
      }
    }
    const auto now = Clock::now();
    if (stop_.stop_requested()) {
      return unexpected(method_.kind.repeatable || copies_.empty() ? stopped(method_.name()) : late());
    }
    if (now >= deadline_) {
      return unexpected(late());
    }
    if (members_.empty()) {
      return unexpected(*failure_);  // each member refused the call because of its role
    }
    if (!search_ && now >= search_at_) {
      search();
    }
    if (search_ && !step_search(now)) {
      return unexpected(outcome_unknown(method_.name(), *copies_.front().member, silence()));
    }
    if (exhausted_ && copies_.empty()) {
      return unexpected(*failure_);
    }
    signal_->wait_until(std::min(deadline_, search_ ? search_->next_step() : search_at_));
  }
}

void CallRoute::send(Member& member) {
  const bool routed = &member == target_.member.get();
  if (target_.member && !routed) {
    target_.member->avoid();  // it is silent
  }
  headers_.shard = routed ? target_.shard : 0;
  if (method_.prepare != nullptr) {
    (*method_.prepare)();
  }
  const auto* write = method_.write;
  if (write != nullptr && !write->key.empty()) {
    headers_.idempotency_key = write->key;
    // The key of an error is older than this call, and a member takes the age from that key.
    const bool asks_again = write->chosen && write->key.starts_with(generated_prefix);
    headers_.resent_after_millis = asks_again ? 0 : write->age_millis();
  }
  const auto* path = write != nullptr && write->needs_keys() ? method_.keyed_path : method_.path;
  copies_.push_back({&member, member.connections().call(path, request_, answer_, headers_, deadline_, signal_)});
  hedged_ = hedged_ || copies_.size() > 1;
  const bool movable = method_.kind.repeatable || (write != nullptr && core_.is_concordkv());
  const bool alone = !movable || hedged_ || copies_.size() == members_.size();
  search_at_ = alone ? TimePoint::max() : Clock::now() + copy_after;
}

bool CallRoute::has_copy(const Member* member) const {
  return std::ranges::any_of(copies_, [member](const Copy& copy) { return copy.member == member; });
}

void CallRoute::search() {
  exhausted_ = false;
  // A member that already has the request would not answer sooner.
  std::vector<Member*> candidates;
  for (auto* member : members_) {
    if (!has_copy(member)) {
      candidates.push_back(member);
    }
  }
  for (auto* member : failed_) {
    if (std::erase(candidates, member) > 0) {
      candidates.push_back(member);
    }
  }
  if (candidates.empty()) {
    search_at_ = TimePoint::max();
    return;
  }
  auto patience = MemberSearch::patience;
  if (!copies_.empty() && !paid_) {
    paid_ = method_.kind.repeatable && core_.hedges().take();
    if (!paid_) {
      candidates.insert(candidates.begin(), copies_.front().member);
      patience = copy_after;
    }
  }
  search_.emplace(core_, candidates, method_.kind.needs_leader, patience, signal_);
}

bool CallRoute::step_search(TimePoint now) {
  search_->step(now);
  if (auto* member = search_->found()) {
    search_.reset();
    if (has_copy(member)) {  // it is slow, but alive
      search_at_ = now + copy_after;
      return true;
    }
    if (members_.size() > 1 && member != target_.member.get()) {
      core_.prefer(*member);
    }
    if (!method_.kind.repeatable && !copies_.empty()) {
      copies_.front().member->avoid();
      return false;
    }
    send(*member);
  } else if (search_->exhausted()) {
    // A refusal says more than a lost connection.
    failure_ = failure_ ? failure_ : search_->error(method_.name());
    exhausted_ = true;
    search_.reset();
    search_at_ = now + copy_after;
  }
  return true;
}

std::optional<Result<std::unique_ptr<MessageLite>>> CallRoute::finish(Copy& copy) {
  const Status& status = copy.call->status();
  const auto target = copy.member == target_.member.get() ? std::exchange(target_, {}) : ShardTarget();
  if (status.code == Code::ok) {
    copy.member->served();
    core_.hedges().succeeded();
    core_.note_headers(status);
    if (headers_.keyspace == core_.options().keyspace) {
      core_.note_answer(status.member.has_value());
    }
    auto answer = copy.call->take_answer();
    if (target.shard != 0) {
      core_.routes().learn(target, status, *answer);
    }
    return answer;
  }
  if (status.name == "KEYSPACE_IS_SHARDED" && !method_.across && headers_.keyspace == core_.options().keyspace) {
    core_.note_answer(true);
  }
  if (target.shard != 0 && (status.code == Code::failed_precondition || status.code == Code::unavailable)) {
    core_.routes().invalidate();
    if (status.code == Code::failed_precondition) {  // the shard has not executed the call
      send(*copy.member);
      return std::nullopt;
    }
  }
  const bool repeatable = method_.kind.repeatable;
  if (status.code == Code::deadline_exceeded && !status.answered) {
    core_.move_on_from(*copy.member);
    return unexpected(repeatable ? overdue(method_.name(), *copy.member, status)
                                 : outcome_unknown(method_.name(), *copy.member, status));
  }
  if (status.code == Code::unimplemented && method_.write != nullptr && method_.write->needs_keys()) {
    // No member of this cluster stores keys.
    return unexpected(rejected(method_.name(), *copy.member, status));
  }
  const bool elsewhere = says_ask_another(status) && !says_no_leader(status);
  if (elsewhere && copies_.empty() && contains(failed_, copy.member) && deadline_ - Clock::now() < last_attempt) {
    return unexpected(rejected(method_.name(), *copy.member, status));
  }
  const bool not_executed = status.unsent || says_ask_another(status) || says_wrong_member(status);
  const bool failed_member = !status.answered || status.code == Code::unavailable;
  if (not_executed || (repeatable && failed_member)) {
    search_after(*copy.member, status);
    return std::nullopt;
  }
  if (repeatable || says_not_executed(status)) {
    copy.member->served();
    return unexpected(rejected(method_.name(), *copy.member, status));
  }
  core_.move_on_from(*copy.member);
  return unexpected(outcome_unknown(method_.name(), *copy.member, status));
}

void CallRoute::search_after(Member& member, const Status& status) {
  failure_ = rejected(method_.name(), member, status);
  if (status.answered) {
    response_ = failure_;
    shard_down_ = names_shard(*failure_) ? failure_ : shard_down_;
  }
  if (says_wrong_member(status)) {
    std::erase(members_, &member);
  }
  core_.move_on_from(member);
  const bool again = std::erase(failed_, &member) > 0;
  failed_.push_back(&member);
  if (!search_) {
    search_at_ = again ? Clock::now() + backoff(pauses_[&member]++, deadline_) : Clock::now();
  }
}

Error CallRoute::late() const {
  if (!copies_.empty()) {
    const auto& member = *copies_.front().member;
    if (copies_.size() == 1 && copies_.front().call->withdraw()) {
      return rejected(method_.name(), member, no_free_stream());
    }
    return method_.kind.repeatable ? overdue(method_.name(), member, silence())
                                   : outcome_unknown(method_.name(), member, silence());
  }
  if (search_) {
    // The search has not heard the members that have responded to the call yet.
    return response_ ? *response_ : search_->error(method_.name());
  }
  return failure_ ? *failure_
                  : unreachable(method_.name(),
                                {{known_.front().get(), {.text = "the time limit was over before the call"}}});
}

}  // namespace concordkv::detail
