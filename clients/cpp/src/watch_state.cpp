#include "watch_state.hpp"

#include <algorithm>

#include "failure.hpp"
#include "messages.hpp"

namespace concordkv::detail {

namespace {

constexpr Method watch_method{"/etcdserverpb.Watch/Watch", repeatable_call};

/// Time without a message after which the watch asks for the present revision.
constexpr std::chrono::milliseconds ask_after{1500};
/// Time without a message after which the member is checked.
constexpr std::chrono::milliseconds check_after{3000};
/// Time limit of that check before another member is checked.
constexpr std::chrono::seconds patience{1};
/// Time limit of the search for a member with a leader. After it, a member without one suffices.
constexpr std::chrono::seconds search_time{2};
/// Pause between two connections without a message.
constexpr std::chrono::milliseconds pause{100};

}  // namespace

WatchState::WatchState(std::shared_ptr<Core> core, const KeyRange& range, const WatchOptions& options)
    : core_(std::move(core)), position_(options.start_revision) {
  request_.set_key(range.key());
  request_.set_range_end(range.end());
  request_.set_prev_kv(options.previous);
  if (options.ignore_puts) {
    request_.add_filters(etcdserverpb::WatchCreateRequest::NOPUT);
  }
  if (options.ignore_removes) {
    request_.add_filters(etcdserverpb::WatchCreateRequest::NODELETE);
  }
}

Result<std::shared_ptr<WatchState>> WatchState::open(std::shared_ptr<Core> core, const KeyRange& range,
                                                     const WatchOptions& options, TimePoint deadline) {
  const auto sharded = core->sharded(deadline);
  if (!sharded) {
    return unexpected(sharded.error());
  }
  auto state = std::make_shared<WatchState>(std::move(core), range, options);
  state->request_.set_progress_notify(!*sharded);  // several shards have no common revision
  while (true) {
    const auto now = Clock::now();
    if (auto result = state->step(now); result && !*result) {
      return unexpected(std::move(*result).error());
    }
    if (state->created_) {
      return state;
    }
    if (now >= deadline) {
      auto reason = state->interruption();
      return unexpected(
          reason ? *reason
                 : overdue(watch_method.name(), *state->core_->members().front(), {.code = Code::deadline_exceeded}));
    }
    state->wait(deadline);
  }
}

Result<std::vector<Event>> WatchState::next(TimePoint deadline) {
  while (true) {
    const auto now = Clock::now();
    if (auto result = step(now)) {
      return std::move(*result);
    }
    if (now >= deadline) {
      return Events();
    }
    wait(deadline);
  }
}

void WatchState::wait(TimePoint deadline) {
  const auto wake = search_   ? std::min(search_->next_step(), search_limit_)
                    : stream_ ? std::max(heard_, asked_) + ask_after
                              : search_at_;
  signal_->wait_until(std::min(deadline, wake));
}

std::optional<Result<std::vector<Event>>> WatchState::step(TimePoint now) {
  while (!ended_ && !cancelled_ && stream_) {
    if (auto message = stream_->poll()) {
      const bool first = !created_;
      heard_ = now;
      search_.reset();
      if (auto result = accept(std::move(static_cast<etcdserverpb::WatchResponse&>(*message)))) {
        return result;
      }
      if (first && created_) {
        return std::nullopt;  // `open` returns before the first event
      }
    } else if (stream_->ended()) {
      const Status status = stream_->status();
      stream_.reset();
      if (auto result = disconnected(status)) {
        return result;
      }
    } else {
      check_silence(now);
      break;
    }
  }
  if (cancelled_ && !ended_) {
    stream_.reset();
    search_.reset();
    return end({.kind = ErrorKind::cancelled, .call = "Watch", .cause = "this program cancelled the watch"});
  }
  if (ended_) {
    return unexpected(*ended_);
  }
  if (!search_ && !stream_ && now >= search_at_) {
    search(now);
  }
  return search_ ? step_search(now) : std::nullopt;
}

void WatchState::check_silence(TimePoint now) {
  // Before the registration, the answer would not cover this watch.
  if (registered_ && now - heard_ >= ask_after && now - asked_ >= ask_after) {
    etcdserverpb::WatchRequest request;
    request.mutable_progress_request();
    asked_ = now;
    if (request_.progress_notify()) {
      stream_->send(request);
    }
  }
  if (!search_ && now - heard_ >= check_after && now >= search_at_) {
    search(now);
  }
}

void WatchState::search(TimePoint now) {
  auto candidates = core_->members();
  std::erase_if(candidates,
                [this](Member* member) { return std::find(wrong_.begin(), wrong_.end(), member) != wrong_.end(); });
  if (stream_) {
    std::stable_partition(candidates.begin(), candidates.end(), [this](Member* member) { return member == member_; });
  }
  search_limit_ = now + search_time;
  search_at_ = now + (stream_ ? check_after : pause);
  search_.emplace(*core_, candidates, true, stream_ ? patience : MemberSearch::patience, signal_);
}

std::optional<Result<std::vector<Event>>> WatchState::step_search(TimePoint now) {
  search_->step(now);
  Member* member = search_->found();
  if (member == nullptr && !search_->exhausted() && now < search_limit_) {
    return std::nullopt;
  }
  if (member == nullptr && !stream_) {
    // Reading history needs no leader, and an election may be in progress.
    member = search_->leaderless();
    interrupt(search_->error(watch_method.name()));
  }
  search_.reset();
  if (member == nullptr || (stream_ && member == member_)) {
    return std::nullopt;
  }
  return connect(*member);
}

std::optional<Result<std::vector<Event>>> WatchState::connect(Member& member) {
  auto token = core_->login().token(after(Clock::now(), core_->options().call_timeout));
  if (!token) {
    if (token.error().kind == ErrorKind::rejected && token.error().code != Code::unavailable) {
      return end(std::move(token).error());
    }
    interrupt(std::move(token).error());
    return std::nullopt;
  }
  token_ = std::move(*token);
  request_.set_start_revision(position_);
  etcdserverpb::WatchRequest request;
  *request.mutable_create_request() = request_;
  stream_ = member.connections().stream(watch_method.path, request, etcdserverpb::WatchResponse::default_instance(),
                                        {.token = token_, .keyspace = core_->options().keyspace}, signal_);
  member_ = &member;
  registered_ = false;
  heard_ = Clock::now();
  return std::nullopt;
}

std::optional<Result<std::vector<Event>>> WatchState::accept(etcdserverpb::WatchResponse&& message) {
  if (message.compact_revision() > 0) {
    return end({.kind = ErrorKind::compacted,
                .call = watch_method.name(),
                .endpoint = member_->name(),
                .cause = "revision " + std::to_string(position_) + " has been compacted",
                .next_step = "read the keys, then watch from the revision after the read",
                .code = Code::out_of_range,
                .compact_revision = message.compact_revision()});
  }
  if (message.canceled()) {
    return disconnected({.code = Code::cancelled, .text = message.cancel_reason(), .answered = true});
  }
  interrupt(std::nullopt);
  refused_tokens_ = 0;
  if (message.created()) {
    registered_ = true;
    created_ = true;
    if (position_ == 0) {
      position_ = message.header().revision() + 1;
    }
    return std::nullopt;
  }
  if (message.events().empty()) {
    position_ = std::max<std::int64_t>(position_, message.header().revision() + 1);
    return std::nullopt;
  }
  Events events;
  events.reserve(static_cast<std::size_t>(message.events_size()));
  for (auto& each : *message.mutable_events()) {
    Event event{.type = each.type() == mvccpb::Event::DELETE ? Event::Type::remove : Event::Type::put};
    event.kv = to_key_value(std::move(*each.mutable_kv()));
    if (each.has_prev_kv()) {
      event.previous = to_key_value(std::move(*each.mutable_prev_kv()));
    }
    events.push_back(std::move(event));
  }
  position_ = std::max<std::int64_t>(position_, events.back().kv.mod_revision + 1);
  return events;
}

std::optional<Result<std::vector<Event>>> WatchState::disconnected(const Status& status) {
  stream_.reset();
  Error reason = rejected(watch_method.name(), *member_, status);
  if (refused_tokens_ < Login::max_logins && core_->login().renews(token_, status.text)) {
    refused_tokens_++;
    core_->prefer(*member_);  // the login must reach its cluster
    return std::nullopt;
  }
  if (says_wrong_member(status)) {
    wrong_.push_back(member_);
    if (wrong_.size() < core_->members().size()) {
      return std::nullopt;
    }
    return end(std::move(reason));
  }
  const bool lost = !status.answered || status.code == Code::ok || status.code == Code::unavailable ||
                    status.code == Code::internal || status.code == Code::unknown;
  if (!lost) {
    return end(std::move(reason));
  }
  core_->move_on_from(*member_);
  interrupt(std::move(reason));
  return std::nullopt;
}

unexpected<Error> WatchState::end(Error reason) {
  stream_.reset();
  search_.reset();
  ended_ = reason;
  return unexpected(std::move(reason));
}

void WatchState::interrupt(std::optional<Error> reason) {
  const std::lock_guard lock(mutex_);
  interruption_ = std::move(reason);
}

std::optional<Error> WatchState::interruption() const {
  const std::lock_guard lock(mutex_);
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
std::optional<Error> Watch::interruption() const { return state_->interruption(); }
void Watch::cancel() noexcept { state_->cancel(); }

}  // namespace concordkv
