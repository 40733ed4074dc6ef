#include "copy_state.hpp"

#include <algorithm>

#include "backoff.hpp"
#include "messages.hpp"

namespace concordkv::detail {

namespace {

/// The size of a page follows the size of the pairs in the page before it.
constexpr std::int64_t first_page_keys = 32;
constexpr std::size_t max_page_keys = 1000;
constexpr std::size_t page_bytes = std::size_t{4} << 20U;
/// Number of scans at the opening, if compactions interrupt them.
constexpr int max_first_scans = 3;
/// The period in which the copy looks at the interruption of its watch.
constexpr std::chrono::milliseconds stale_check_period{250};
constexpr std::chrono::milliseconds first_reload_pause{100};
constexpr std::chrono::milliseconds max_reload_pause{5000};

std::size_t bytes_of(const KeyValue& pair) { return pair.key.size() + pair.value.size(); }

Error copy_closed() {
  return {.kind = ErrorKind::cancelled,
          .call = "local_copy",
          .cause = "this program closed the copy or its client",
          .next_step = "keep the client as long as its copies"};
}

}  // namespace

CopyState::CopyState(std::shared_ptr<Core> core, std::string_view prefix, const LocalCopyOptions& options,
                     std::chrono::milliseconds timeout)
    : core_(std::move(core)), prefix_(prefix), max_bytes_(options.max_bytes), timeout_(timeout) {}

Result<std::shared_ptr<CopyState>> CopyState::open(std::shared_ptr<Core> core, std::string_view prefix,
                                                   const LocalCopyOptions& options, std::chrono::milliseconds timeout,
                                                   const std::stop_token& client_closed) {
  if (options.max_bytes == 0) {
    return unexpected(
        Error{.call = "local_copy", .cause = "the limit is 0 bytes", .next_step = "raise LocalCopyOptions::max_bytes"});
  }
  auto state = std::make_shared<CopyState>(std::move(core), prefix, options, timeout);
  auto loaded = state->load();
  for (int scans = 1; scans < max_first_scans && !loaded && loaded.error().kind == ErrorKind::compacted; scans++) {
    loaded = state->load();
  }
  if (!loaded) {
    return unexpected(std::move(loaded).error());
  }
  state->client_closed_ = client_closed;
  // The thread shares the state, since a listener may destroy the copy.
  state->thread_ = std::thread([state] { state->run(); });
  return state;
}

Result<void> CopyState::load() {
  const auto taken = snapshot();
  if (!taken) {
    return unexpected(taken.error());
  }
  const auto& cursor = *taken;
  const SnapshotCursor* start = cursor ? &*cursor : nullptr;
  auto watch = WatchState::open(core_, KeyRange::prefix(prefix_), {}, Limit::of(timeout_, stop_.get_token()), 0, start);
  if (!watch) {
    return unexpected(std::move(watch).error());
  }
  auto content = scan(start);
  if (!content) {
    return unexpected(std::move(content).error());
  }
  watch_ = std::move(*watch);
  watch_->note_revision(content->revision);
  const std::scoped_lock lock(mutex_);
  std::swap(content_, *content);  // readers do not wait for the release of the old pairs
  stale_.reset();
  return {};
}

Result<std::optional<SnapshotCursor>> CopyState::snapshot() {
  const auto limit = Limit::of(timeout_, stop_.get_token());
  const auto sharded = core_->sharded(limit);
  if (!sharded) {
    return unexpected(sharded.error());
  }
  if (*sharded) {
    auto taken = take_snapshot(*core_, KeyRange::prefix(prefix_), limit);
    if (taken) {
      return std::optional(std::move(*taken));
    }
    if (taken.error().code != Code::unimplemented) {
      return unexpected(std::move(taken).error());
    }
  }
  return std::optional<SnapshotCursor>();
}

Result<CopyState::Content> CopyState::scan(const SnapshotCursor* start) {
  Content content;
  KeyRange rest = KeyRange::prefix(prefix_);
  for (RangeOptions options{.limit = first_page_keys};;) {
    auto page = read_page(*core_, rest, options, start, Limit::of(timeout_, stop_.get_token()));
    if (!page) {
      return unexpected(std::move(page).error());
    }
    content.revision = options.revision;
    std::size_t bytes = 0;
    for (auto& pair : page->kvs) {
      bytes += bytes_of(pair);
      std::string key = pair.key;
      content.pairs.emplace_hint(content.pairs.end(), std::move(key), std::move(pair));
    }
    content.bytes += bytes;
    if (content.bytes > max_bytes_) {
      return unexpected(too_large());
    }
    if (!page->more || bytes == 0) {
      return content;
    }
    rest = behind(rest, content.pairs.rbegin()->first);
    options.limit =
        static_cast<std::int64_t>(std::clamp<std::size_t>(page_bytes * page->kvs.size() / bytes, 1, max_page_keys));
  }
}

void CopyState::run() {
  const std::stop_callback end(client_closed_, [this] { stop_.request_stop(); });
  auto delay = first_reload_pause;
  for (Error reason = follow(); !stop_.stop_requested();) {
    watch_.reset();
    set_stale(reason);
    if (!sleep_unless_stopped(jitter(delay), stop_.get_token())) {
      break;
    }
    if (const auto loaded = load()) {
      delay = first_reload_pause;
      notify({.reloaded = true});
      reason = follow();
    } else {
      delay = std::min(2 * delay, max_reload_pause);
      reason = loaded.error();
    }
  }
  watch_.reset();
  set_stale(copy_closed());
}

Error CopyState::follow() {
  while (true) {
    auto events = watch_->next(Limit::of(stale_check_period, stop_.get_token()));
    if (!events) {
      return std::move(events).error();
    }
    if (auto applied = apply(std::move(*events)); !applied) {
      return std::move(applied).error();
    }
    set_stale(watch_->interruption());
  }
}

Result<void> CopyState::apply(std::vector<Event> events) {
  std::erase_if(events, [this](const Event& event) {
    const auto stored = content_.pairs.find(event.kv.key);
    return event.kv.mod_revision <= content_.revision ||
           (stored != content_.pairs.end() && event.kv.mod_revision <= stored->second.mod_revision);
  });
  if (events.empty()) {
    return {};
  }
  std::map<std::string_view, const Event*> latest;
  for (const auto& event : events) {
    latest.insert_or_assign(event.kv.key, &event);
  }
  auto bytes = content_.bytes;
  for (const auto& [key, event] : latest) {
    const auto stored = content_.pairs.find(key);
    bytes -= stored == content_.pairs.end() ? 0 : bytes_of(stored->second);
    bytes += event->type == Event::Type::put ? bytes_of(event->kv) : 0;
  }
  if (bytes > max_bytes_) {
    return unexpected(too_large());
  }
  {
    const std::scoped_lock lock(mutex_);
    content_.bytes = bytes;
    for (const auto& [key, event] : latest) {
      if (event->type == Event::Type::put) {
        content_.pairs.insert_or_assign(event->kv.key, event->kv);
      } else {
        content_.pairs.erase(event->kv.key);
      }
    }
  }
  notify({.events = std::move(events)});
  return {};
}

void CopyState::set_stale(std::optional<Error> reason) {
  std::unique_lock lock(mutex_);
  const bool changed = reason.has_value() != stale_.has_value();
  stale_ = std::move(reason);
  lock.unlock();
  if (changed) {
    notify({});
  }
}

void CopyState::notify(LocalCopy::Change news) {
  std::unique_lock lock(mutex_);
  const auto listener = listener_;
  news.stale = stale_;
  lock.unlock();
  try {
    if (listener && *listener) {
      (*listener)(news);
    }
  } catch (...) {
    return;  // the readers of the copy do not depend on the listener
  }
}

Error CopyState::too_large() const {
  return {.call = "local_copy",
          .cause = "the keys and values below \"" + prefix_ + "\" exceed " + std::to_string(max_bytes_) + " bytes",
          .next_step = "copy a longer prefix, or raise LocalCopyOptions::max_bytes"};
}

std::optional<KeyValue> CopyState::get(std::string_view key) const {
  const std::scoped_lock lock(mutex_);
  const auto found = content_.pairs.find(key);
  return found == content_.pairs.end() ? std::optional<KeyValue>() : found->second;
}

std::vector<KeyValue> CopyState::pairs() const {
  const std::scoped_lock lock(mutex_);
  std::vector<KeyValue> all;
  all.reserve(content_.pairs.size());
  for (const auto& [key, pair] : content_.pairs) {
    all.push_back(pair);
  }
  return all;
}

std::optional<Error> CopyState::stale() const {
  const std::scoped_lock lock(mutex_);
  return stop_.stop_requested() || client_closed_.stop_requested() ? copy_closed() : stale_;
}

void CopyState::on_change(Listener listener) {
  auto other = std::make_shared<const Listener>(std::move(listener));
  const std::scoped_lock lock(mutex_);
  listener_.swap(other);
}

void CopyState::close() {
  on_change(nullptr);
  stop_.request_stop();
  std::unique_lock lock(mutex_);
  auto thread = std::move(thread_);
  lock.unlock();
  join_or_detach(thread);
}

}  // namespace concordkv::detail

namespace concordkv {

LocalCopy::LocalCopy(std::shared_ptr<detail::CopyState> state) : state_(std::move(state)) {}
LocalCopy::LocalCopy(LocalCopy&&) noexcept = default;

LocalCopy& LocalCopy::operator=(LocalCopy&& other) noexcept {
  if (this != &other) {
    close();
    state_ = std::move(other.state_);
  }
  return *this;
}

LocalCopy::~LocalCopy() { close(); }

std::optional<KeyValue> LocalCopy::get(std::string_view key) const { return state_->get(key); }
std::vector<KeyValue> LocalCopy::pairs() const { return state_->pairs(); }
std::optional<Error> LocalCopy::stale() const { return state_->stale(); }
void LocalCopy::on_change(std::function<void(const Change&)> listener) { state_->on_change(std::move(listener)); }

void LocalCopy::close() {
  if (state_) {
    state_->close();
  }
}

}  // namespace concordkv
