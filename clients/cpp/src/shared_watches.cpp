#include "shared_watches.hpp"

#include <algorithm>
#include <deque>
#include <list>
#include <map>
#include <set>
#include <utility>

namespace concordkv::detail {

namespace {

/// Limits the streams of a member that still serve the watches of earlier logins.
constexpr std::size_t max_retired_streams = 8;
/// A larger request gets its own stream, because its refusal would end all watches.
constexpr std::size_t max_shared_request_bytes = std::size_t{64} << 10U;
/// The shortest time between two requests for progress on a stream.
constexpr std::chrono::seconds progress_pause{1};
/// The ID in a refusal, and in the response to a request for progress.
constexpr std::int64_t no_watch_id = -1;

Status resumption() { return {.code = Code::unavailable, .text = "the watch resumes on a new call", .resume = true}; }

bool is_progress(const etcdserverpb::WatchResponse& message) {
  return message.events().empty() && !message.created() && !message.canceled() && message.compact_revision() == 0;
}

/// Merges a message without events into the previous one, so that an idle watch without a reader does not grow.
bool absorb(etcdserverpb::WatchResponse& previous, const etcdserverpb::WatchResponse& next) {
  const bool both = is_progress(previous) && is_progress(next);
  if (both) {
    previous = next;
  }
  return both;
}

bool absorb(v1::WatchRangeResponse& previous, const v1::WatchRangeResponse& next) {
  if (!next.events().empty()) {
    return false;
  }
  auto& positions = *previous.mutable_cursor();
  for (const auto& position : next.cursor()) {
    const auto known =
        std::ranges::find_if(positions, [&](const auto& each) { return each.from() == position.from(); });
    (known == positions.end() ? *positions.Add() : *known) = position;
  }
  return true;
}

}  // namespace

/// The state of a watch that its reader and its stream share. The mutex of the stream guards it.
struct WatchInbox {
  struct Entry {
    std::unique_ptr<MessageLite> message;
    std::size_t bytes;
  };

  std::shared_ptr<Signal> signal;
  std::list<Entry> entries = {};
  std::size_t bytes = 0;
  std::int64_t id = no_watch_id;
  bool asks_for_progress = false;
  std::optional<Status> end = {};
};

/// A stream and its watches. It ends with the last of them.
class WatchStream final : public StreamListener, public std::enable_shared_from_this<WatchStream> {
 public:
  WatchStream(WatchProtocol protocol, std::string token) : protocol_(protocol), token_(std::move(token)) {}

  bool has_ended() {
    const std::scoped_lock lock(mutex_);
    return ended_;
  }

  void received(std::unique_ptr<MessageLite> message, const std::string& history) override {
    const std::scoped_lock lock(mutex_);
    history_ = history;
    if (ended_) {
      return;
    }
    if (protocol_ == WatchProtocol::etcd) {
      dispatch(static_cast<etcdserverpb::WatchResponse&>(*message));
    } else if (protocol_ == WatchProtocol::store) {
      dispatch(static_cast<v1::WatchesResponse&>(*message));
    } else {
      deliver(*watches_.begin(), std::move(static_cast<v1::WatchRangeResponse&>(*message)));
    }
  }

  void ended(const Status& status) override {
    const std::scoped_lock lock(mutex_);
    close(status);
  }

 private:
  friend class SharedWatch;
  friend class SharedWatches;
  using Inbox = std::shared_ptr<WatchInbox>;

  bool add(Connections& connections, MessageLite& request, const Headers& headers, const Inbox& inbox) {
    const std::scoped_lock lock(mutex_);
    if (ended_) {
      return false;
    }
    if (!call_) {
      call_ = start(connections, headers);
    }
    watches_.insert(inbox);
    if (protocol_ == WatchProtocol::etcd) {
      creating_.push_back(inbox);
    } else if (protocol_ == WatchProtocol::store) {
      inbox->id = ++last_id_;
      by_id_.emplace(inbox->id, inbox);
      static_cast<v1::WatchesRequest&>(request).set_id(inbox->id);
    }
    call_->send(request);
    return true;
  }

  std::shared_ptr<RequestStream> start(Connections& connections, const Headers& headers) {
    if (protocol_ == WatchProtocol::etcd) {
      return connections.stream("/etcdserverpb.Watch/Watch", etcdserverpb::WatchResponse::default_instance(),
                                Requests::many, Lane::watches, headers, shared_from_this());
    }
    if (protocol_ == WatchProtocol::store) {
      return connections.stream("/concordkv.v1.Store/Watches", v1::WatchesResponse::default_instance(), Requests::many,
                                Lane::watches, headers, shared_from_this());
    }
    return connections.stream("/concordkv.v1.Store/Watch", v1::WatchRangeResponse::default_instance(), Requests::one,
                              Lane::watches, headers, shared_from_this());
  }

  void dispatch(etcdserverpb::WatchResponse& response) {
    if (response.created() && !creating_.empty()) {
      const Inbox inbox = std::move(creating_.front());
      creating_.pop_front();
      if (!response.canceled()) {
        inbox->id = response.watch_id();
        by_id_.insert_or_assign(inbox->id, inbox);
      }
      if (inbox->end) {
        withdraw(*inbox);
      }
      deliver(inbox, std::move(response));
    } else if (response.watch_id() == no_watch_id) {
      for (const auto& [id, inbox] : std::map(by_id_)) {
        if (std::exchange(inbox->asks_for_progress, false) || response.canceled()) {
          deliver(inbox, etcdserverpb::WatchResponse(response));
        }
      }
    } else if (const auto found = by_id_.find(response.watch_id()); found != by_id_.end()) {
      deliver(found->second, std::move(response));
    }
  }

  void dispatch(v1::WatchesResponse& response) {
    const auto found = by_id_.find(response.id());
    if (found == by_id_.end()) {
      return;
    }
    const Inbox inbox = found->second;
    if (response.has_range()) {
      deliver(inbox, std::move(*response.mutable_range()));
    } else if (response.has_keys()) {
      deliver(inbox, std::move(*response.mutable_keys()));
    } else if (response.has_end()) {
      by_id_.erase(found);
      const auto& end = response.end();
      leave(inbox, {.code = end.code(),
                    .text = end.message(),
                    .name = end.name(),
                    .named = !end.name().empty(),
                    .answered = true});
    }
  }

  template <class Response>
  void deliver(const Inbox& inbox, Response response) {
    auto& entries = inbox->entries;
    if (inbox->end || (!entries.empty() && absorb(static_cast<Response&>(*entries.back().message), response))) {
      return;
    }
    if (inbox->bytes > max_buffered_bytes) {
      leave(Inbox(inbox), resumption());  // the argument may be an element that `leave` erases
      return;
    }
    const auto bytes = message_overhead_bytes + response.ByteSizeLong();
    entries.push_back({std::make_unique<Response>(std::move(response)), bytes});
    inbox->bytes += bytes;
    inbox->signal->notify();
  }

  /// Ends a watch at the member, if it is registered there.
  void withdraw(const WatchInbox& inbox) {
    if (by_id_.erase(inbox.id) == 0) {
      return;
    }
    if (protocol_ == WatchProtocol::etcd) {
      etcdserverpb::WatchRequest request;
      request.mutable_cancel_request()->set_watch_id(inbox.id);
      call_->send(request);
    } else {
      v1::WatchesRequest request;
      request.set_id(inbox.id);
      request.set_cancel(true);
      call_->send(request);
    }
  }

  void leave(const Inbox& inbox, const Status& status) {
    if (watches_.erase(inbox) == 0) {
      return;
    }
    inbox->end = status;
    inbox->signal->notify();
    if (watches_.empty()) {
      close(status);
    } else {
      withdraw(*inbox);
    }
  }

  void close(const Status& status) {
    ended_ = true;
    call_.reset();
    creating_.clear();
    by_id_.clear();
    for (const auto& inbox : std::exchange(watches_, {})) {
      inbox->end = status;
      inbox->signal->notify();
    }
  }

  WatchProtocol protocol_;
  std::string token_;
  std::mutex mutex_;
  std::shared_ptr<RequestStream> call_;
  std::string history_;
  std::set<Inbox> watches_;
  /// The watches that etcd's `Watch` has yet to confirm, also those that have ended.
  std::deque<Inbox> creating_;
  std::map<std::int64_t, Inbox> by_id_;
  std::int64_t last_id_ = 0;
  TimePoint progress_at_;
  bool ended_ = false;
};

SharedWatch::~SharedWatch() {
  const std::scoped_lock lock(stream_->mutex_);
  stream_->leave(inbox_, {.code = Code::cancelled});
}

std::unique_ptr<MessageLite> SharedWatch::poll() {
  const std::scoped_lock lock(stream_->mutex_);
  if (inbox_->entries.empty()) {
    return nullptr;
  }
  auto entry = std::move(inbox_->entries.front());
  inbox_->entries.pop_front();
  inbox_->bytes -= entry.bytes;
  return std::move(entry.message);
}

std::string SharedWatch::history() const {
  const std::scoped_lock lock(stream_->mutex_);
  return stream_->history_;
}

void SharedWatch::ask_for_progress() {
  const std::scoped_lock lock(stream_->mutex_);
  inbox_->asks_for_progress = true;
  if (const auto now = Clock::now(); stream_->call_ && now >= stream_->progress_at_) {
    stream_->progress_at_ = now + progress_pause;
    etcdserverpb::WatchRequest request;
    request.mutable_progress_request();
    stream_->call_->send(request);
  }
}

std::optional<Status> SharedWatch::end() const {
  const std::scoped_lock lock(stream_->mutex_);
  return inbox_->entries.empty() ? inbox_->end : std::nullopt;
}

std::unique_ptr<SharedWatch> SharedWatches::join(std::shared_ptr<WatchStream>& slot, WatchProtocol protocol,
                                                 MessageLite& request, const Headers& headers,
                                                 const std::shared_ptr<Signal>& signal) {
  if (slot && slot->token_ != headers.token) {
    // Watches stay on their stream, because a compaction may have passed the position of a quiet one.
    retired_.push_back(std::exchange(slot, nullptr));
    std::erase_if(retired_, [](const auto& each) { return each->has_ended(); });
    if (retired_.size() > max_retired_streams) {
      retired_.back()->ended(resumption());
    }
  }
  const auto inbox = std::make_shared<WatchInbox>(WatchInbox{.signal = signal});
  while (!slot || !slot->add(connections_, request, headers, inbox)) {
    slot = std::make_shared<WatchStream>(protocol, headers.token);
  }
  return std::make_unique<SharedWatch>(slot, inbox);
}

std::unique_ptr<SharedWatch> SharedWatches::open(const etcdserverpb::WatchCreateRequest& create, bool sharded,
                                                 const Headers& headers, const std::shared_ptr<Signal>& signal) {
  const std::scoped_lock lock(mutex_);
  const bool shares = create.ByteSizeLong() <= max_shared_request_bytes;
  if (sharded && shares) {
    v1::WatchesRequest request;
    *request.mutable_keys() = create;
    return join(store_, WatchProtocol::store, request, headers, signal);
  }
  etcdserverpb::WatchRequest request;
  *request.mutable_create_request() = create;
  std::shared_ptr<WatchStream> own;
  auto& slot = shares ? etcd_ : own;
  return join(slot, WatchProtocol::etcd, request, headers, signal);
}

std::unique_ptr<SharedWatch> SharedWatches::open(const v1::WatchRangeRequest& range, const Headers& headers,
                                                 const std::shared_ptr<Signal>& signal) {
  const std::scoped_lock lock(mutex_);
  v1::WatchesRequest request;
  *request.mutable_range() = range;
  if (range.ByteSizeLong() <= max_shared_request_bytes) {
    return join(store_, WatchProtocol::store, request, headers, signal);
  }
  std::shared_ptr<WatchStream> own;
  return join(own, WatchProtocol::single, *request.mutable_range(), headers, signal);
}

}  // namespace concordkv::detail
