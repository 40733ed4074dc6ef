#include "watch_state.hpp"

#include <algorithm>

#include "backoff.hpp"
#include "failure.hpp"
#include "messages.hpp"

namespace concordkv::detail {

namespace {

constexpr const char* watch_call = "Watch";

/// Time without a message after which the watch asks for the present revision.
constexpr std::chrono::milliseconds ask_after{1500};
/// Time without an event after which the member is checked. A member without a leader still reports its revision.
constexpr std::chrono::milliseconds check_after{3000};
/// Time limit of that check before another member is checked.
constexpr std::chrono::milliseconds check_patience{1000};
/// Time limit of the search for a member with a leader. After it, a member without one suffices.
constexpr std::chrono::seconds search_time{2};
/// The search lasts longer by the patience for each further member, up to this number.
constexpr int max_awaited_members = 4;

}  // namespace

WatchState::WatchState(std::shared_ptr<Core> core, const KeyRange& range, const WatchOptions& options, bool sharded)
    : core_(std::move(core)), cursor_(range, options, sharded) {}

Result<std::shared_ptr<WatchState>> WatchState::open(std::shared_ptr<Core> core, const KeyRange& range,
                                                     const WatchOptions& options, const Limit& limit,
                                                     std::int64_t reported, const SnapshotCursor* snapshot) {
  const auto sharded = core->sharded(limit);
  if (!sharded) {
    return unexpected(sharded.error());
  }
  auto state = std::make_shared<WatchState>(std::move(core), range, options, *sharded);
  if (snapshot != nullptr) {
    state->cursor_.start_after(*snapshot);
    state->known_.add({.history = snapshot->history});
  }
  state->note_revision(*sharded ? 0 : reported);
  if (*sharded && snapshot != nullptr && snapshot->revision != 0) {
    // The responses of a watch over shards have no revision to compare.
    if (auto same = require_history(*state->core_, watch_call, range, *snapshot, limit); !same) {
      return unexpected(std::move(same).error());
    }
  }
  const std::stop_callback wake(limit.stop, [watch = state.get()] { watch->cancel(); });
  while (true) {
    const auto now = Clock::now();
    state->step(now, false);
    if (state->created_) {
      state->core_->idle_watches().add(*state);
      return state;
    }
    if (state->ended_) {
      return unexpected(*state->ended_);
    }
    if (now >= limit.deadline) {
      return unexpected(state->interruption().value_or(
          overdue(watch_call, *state->core_->members().front(), {.code = Code::deadline_exceeded})));
    }
    state->wait(limit.deadline);
  }
}

Result<std::vector<Event>> WatchState::next(const Limit& limit) {
  const std::stop_callback wake(limit.stop, [this] { cancel(); });
  const std::scoped_lock lock(driver_);
  while (true) {
    const auto now = Clock::now();
    const bool cancelled = cancelled_;
    if (cancelled || unread_.empty()) {
      step(now, true);
    }
    if (!cancelled && !unread_.empty()) {
      auto batch = std::move(unread_.front());
      unread_.pop_front();
      unread_bytes_ -= batch.bytes;
      paused_ = paused_ && !unread_.empty();
      publish_revision();
      return std::move(batch.events);
    }
    if (ended_) {
      return unexpected(*ended_);
    }
    if (now >= limit.deadline) {
      return std::vector<Event>();
    }
    wait(limit.deadline);
  }
}

bool WatchState::step_if_idle() {
  const std::unique_lock lock(driver_, std::try_to_lock);
  if (lock && !paused_) {
    step(Clock::now(), false);
  }
  return lock && call_.joinable();
}

void WatchState::note_revision(std::int64_t reported) {
  const std::scoped_lock lock(driver_);
  known_.add({.revision = reported});
}

std::string WatchState::cursor() const {
  const std::scoped_lock lock(driver_);
  return unread_.empty() ? cursor_.text(known_.history) : unread_.front().cursor;
}

void WatchState::wait(TimePoint deadline) {
  auto wake = search_at_;
  if (call_.joinable()) {
    wake = TimePoint::max();
  } else if (search_) {
    wake = std::min(search_->next_step(), search_limit_);
  } else if (stream_ && registered_) {
    wake = std::min(wake, active_ + ask_after);
  }
  signal_->wait_until(std::min(deadline, wake));
}

void WatchState::step(TimePoint now, bool awaited) {
  if (cancelled_ && !ended_) {
    end({.kind = ErrorKind::cancelled, .call = watch_call, .cause = "this program cancelled the watch"});
  }
  while (stream_) {
    if (auto message = stream_->poll(); message && unread_bytes_ > max_buffered_bytes) {
      stream_.reset();
      search_.reset();
      search_at_ = now;
      paused_ = true;
      return;
    } else if (message) {
      Batch batch{cursor_.revision(), awaited ? "" : cursor_.text(known_.history),
                  message_overhead_bytes + message->ByteSizeLong()};
      batch.events = accept(*message, now);
      if (!batch.events.empty()) {
        batch.bytes += batch.cursor.size();
        unread_bytes_ += batch.bytes;
        unread_.push_back(std::move(batch));
      }
      publish_revision();
      if (awaited && !unread_.empty()) {
        return;
      }
    } else if (const auto status = stream_->end()) {
      disconnected(*status);
    } else {
      keep_up(now);
      break;
    }
  }
  if (call_.joinable() && call_done_) {
    finish_call();
  }
  if (!ended_ && !call_.joinable() && !search_ && now >= search_at_) {
    if (doubted_) {
      check_history();
    } else if (!reuse_check(now)) {
      search(now);
    }
  }
  if (search_) {
    step_search(now);
  }
}

void WatchState::keep_up(TimePoint now) {
  // Before the registration, the answer would not cover this watch.
  if (registered_ && now - active_ >= ask_after) {
    active_ = now;
    cursor_.ask_for_progress(*stream_);
  }
}

std::chrono::milliseconds WatchState::check_period() const { return unserved_ ? check_patience : check_after; }

bool WatchState::reuse_check(TimePoint now) {
  const auto member = stream_ ? member_ : core_->members().front();
  const auto expiry = member->passed() + (stream_ ? check_after : Member::fresh_for);
  if (unserved_ || failures_ > 0 || now >= expiry || !member->connections().connected() ||
      core_->is_outdated(member->identity().generation)) {
    return false;
  }
  if (stream_) {
    search_at_ = expiry;  // so the quiet watches of a member share its next check, too
  } else {
    connect(*member);
  }
  return true;
}

void WatchState::search(TimePoint now) {
  searched_ = core_->members();
  // The present member comes first, even if the endpoints no longer have it.
  std::vector<Member*> candidates;
  if (stream_) {
    candidates.push_back(member_.get());
    searched_.push_back(member_);
  }
  for (const auto& member : searched_) {
    if (!(stream_ && member == member_) && !wrong_.contains(member->name())) {
      candidates.push_back(member.get());
    }
  }
  if (candidates.empty()) {
    wrong_.clear();  // the endpoints have changed
    candidates.push_back(searched_.front().get());
  }
  const auto patience = stream_ ? check_patience : MemberSearch::patience;
  search_limit_ = now + search_time + patience * std::min(static_cast<int>(candidates.size()) - 1, max_awaited_members);
  search_.emplace(*core_, candidates, true, patience, signal_);
}

void WatchState::step_search(TimePoint now) {
  search_->step(now);
  Member* member = search_->found();
  if (member == nullptr && !search_->exhausted() && now < search_limit_) {
    return;
  }
  unserved_ = member == nullptr;
  if (unserved_) {
    interrupt(search_->error(watch_call));
    // Reading history needs no leader, and an election may be in progress.
    member = stream_ ? nullptr : search_->leaderless();
  }
  search_.reset();
  search_at_ = now + (stream_ ? check_period() : backoff(member == nullptr ? ++failures_ : failures_));
  if (stream_ && member == member_.get()) {
    if (registered_) {
      interrupt(std::nullopt);
    }
  } else if (member != nullptr) {
    connect(*member);
  }
}

void WatchState::connect(Member& member) {
  if (cursor_.lost()) {
    end({.call = watch_call,
         .cause = "a split has divided the range, and each shard has its own revisions",
         .next_step = std::string(start_over),
         .name = "KEYSPACE_IS_SHARDED"});
    return;
  }
  stream_.reset();
  auto token = core_->login().present_token();
  if (!token) {
    begin_call([this](const Limit& limit) {
      const auto fetched = core_->login().token(limit);
      return fetched ? Result<void>() : unexpected(fetched.error());
    });
    return;
  }
  token_ = std::move(*token);
  member_ = member.shared_from_this();
  stream_ = cursor_.open(member, {.token = token_, .keyspace = core_->options().keyspace}, signal_);
  connected_at_ = Clock::now();
  registered_ = false;
  search_at_ = Clock::now() + check_period();
}

std::vector<Event> WatchState::accept(MessageLite& message, TimePoint now) {
  if (cursor_.locate(message)) {
    connect(*member_);
    return {};
  }
  if (const auto oldest = cursor_.compaction(message); oldest > 0) {
    end({.kind = ErrorKind::compacted,
         .call = watch_call,
         .endpoint = member_->name(),
         .cause = "revision " + std::to_string(cursor_.revision()) + " has been compacted",
         .next_step = std::string(start_over),
         .code = Code::out_of_range,
         .compact_revision = oldest,
         .name = "COMPACTED"});
    return {};
  }
  if (const auto status = cursor_.cancellation(message)) {
    disconnected(*status);
    return {};
  }
  const bool first = !registered_;
  const auto mark = cursor_.mark(message, first ? stream_->history() : std::string());
  if (first && !known_.continues_in(mark)) {
    doubted_ = true;
    disconnected({.code = Code::unavailable, .text = "the member lags, or has another history", .answered = true});
    return {};
  }
  known_.add(mark);
  registered_ = true;
  created_ = true;
  refused_tokens_ = 0;
  failures_ = 0;
  active_ = now;
  auto events = cursor_.advance(message);
  if (first || !events.empty()) {
    if (!unserved_) {
      interrupt(std::nullopt);
      search_.reset();
      search_at_ = now + check_after;
    } else if (!first && !search_) {
      search(now);  // events suggest a leader
    }
  }
  if (search_ && !events.empty()) {
    step_search(now);  // the events of a busy range must not keep the search from its end
  }
  return events;
}

void WatchState::disconnected(const Status& status) {
  stream_.reset();
  search_.reset();
  if (status.resume) {
    connect(*member_);
    return;
  }
  if (status.code == Code::out_of_range && registered_ && cursor_.return_to_revision()) {
    connect(*member_);  // only the watch of etcd reports the oldest revision
    return;
  }
  // The pause counts from the start of the stream, so watches that are read one after the other share it.
  search_at_ = connected_at_ + backoff(++failures_);
  Error reason = rejected(watch_call, *member_, status);
  if (status.name == "KEYSPACE_IS_SHARDED") {
    core_->note_answer(true);
  }
  if (refused_tokens_ < Login::max_logins && core_->login().renews(token_, status.name)) {
    refused_tokens_++;
    core_->prefer(*member_);  // the login must reach its cluster
    return;
  }
  if (says_wrong_member(status)) {
    wrong_.insert(member_->name());
    const auto all = core_->members();
    if (std::ranges::all_of(all, [this](const auto& each) { return wrong_.contains(each->name()); })) {
      end(std::move(reason));
    }
    return;
  }
  const bool lost = !status.answered || status.code == Code::ok || status.code == Code::unavailable ||
                    status.code == Code::internal || status.code == Code::unknown || says_ask_another(status);
  // A member with another history may refuse the position.
  const bool suspicious = created_ && !registered_ && reason.kind == ErrorKind::rejected;
  if (status.code == Code::out_of_range) {
    reason.kind = ErrorKind::compacted;
    reason.next_step = start_over;
  }
  if (lost) {
    core_->move_on_from(*member_);
  } else if (suspicious) {
    doubted_ = true;
    refusal_ = reason;
  } else {
    end(std::move(reason));
    return;
  }
  interrupt(std::move(reason));
}

void WatchState::check_history() {
  begin_call([this, known = known_](const Limit& limit) -> Result<void> {
    std::string history;
    const auto answer = core_->call<etcdserverpb::RangeResponse>(
        range_method, to_message(KeyRange(cursor_.range().key()), RangeOptions{.count_only = true}), limit, &history);
    if (!answer) {
      return unexpected(answer.error());
    }
    return known.continues_in(cursor_.mark(answer->header(), history)) ? Result<void>()
                                                                       : unexpected(other_history(watch_call));
  });
}

void WatchState::begin_call(std::function<Result<void>(const Limit&)> call) {
  call_done_ = false;
  call_ = std::jthread([this, run = std::move(call)](const std::stop_token& stop) {
    call_result_ = run(Limit::of(core_->options().call_timeout, stop));
    call_done_ = true;
    signal_->notify();
  });
}

void WatchState::finish_call() {
  call_.join();
  if (ended_) {
    return;
  }
  if (call_result_) {
    doubted_ = false;
    search_at_ = Clock::now();
    if (refusal_) {
      end(*refusal_);
    }
  } else if (is_lasting(call_result_.error())) {
    end(call_result_.error());
  } else {
    interrupt(call_result_.error());
    search_at_ = Clock::now() + backoff(++failures_);
  }
}

void WatchState::end(Error reason) {
  stream_.reset();
  search_.reset();
  call_.request_stop();
  ended_ = std::move(reason);
}

void WatchState::interrupt(std::optional<Error> reason) {
  const std::scoped_lock lock(mutex_);
  if (!created_ && reason && interruption_ && names_shard(*interruption_) && !names_shard(*reason)) {
    return;  // the error of the opening names that shard
  }
  interruption_ = std::move(reason);
}

std::optional<Error> WatchState::interruption() const {
  const std::scoped_lock lock(mutex_);
  return interruption_;
}

void WatchState::cancel() noexcept {
  cancelled_ = true;
  signal_->notify();
}

}  // namespace concordkv::detail

namespace concordkv {

Watch::Watch(std::shared_ptr<detail::WatchState> state) : state_(std::move(state)) {}
Watch::Watch(Watch&&) noexcept = default;
Watch& Watch::operator=(Watch&&) noexcept = default;
Watch::~Watch() = default;

Result<std::vector<Event>> Watch::next() { return state_->next(detail::TimePoint::max()); }

Result<std::vector<Event>> Watch::next(std::chrono::milliseconds timeout) {
  return state_->next(detail::after(detail::Clock::now(), timeout));
}

std::int64_t Watch::revision() const noexcept { return state_->revision(); }
std::string Watch::cursor() const { return state_->cursor(); }
std::optional<Error> Watch::interruption() const { return state_->interruption(); }
void Watch::cancel() noexcept { state_->cancel(); }

}  // namespace concordkv
