#include "watch_cursor.hpp"

#include "error_name.hpp"
#include "messages.hpp"

namespace concordkv::detail {

WatchCursor::WatchCursor(KeyRange range, const WatchOptions& options, bool sharded)
    : range_(std::move(range)),
      options_(options),
      sharded_(sharded),
      over_shards_(sharded && options.start_revision == 0),
      revision_(options.start_revision) {}

void WatchCursor::start_after(const SnapshotCursor& snapshot) {
  if (snapshot.positions.empty()) {
    over_shards_ = false;
    revision_ = snapshot.revision + 1;
    return;
  }
  sharded_ = true;  // an unsharded keyspace counts as one shard
  over_shards_ = true;
  for (const auto& position : snapshot.positions) {
    positions_.emplace(position.from(), position);
  }
}

std::string WatchCursor::text(const std::string& history) const {
  SnapshotCursor cursor{.revision = std::max<std::int64_t>(revision() - 1, 0), .history = history};
  for (const auto& [from, position] : positions_) {
    *cursor.positions.Add() = position;
  }
  return cursor.text();
}

std::unique_ptr<SharedWatch> WatchCursor::open(Member& member, const Headers& headers,
                                               const std::shared_ptr<Signal>& signal) const {
  if (over_shards_ || locating()) {
    v1::WatchRangeRequest request;
    request.mutable_range()->set_key(range_.key());
    request.mutable_range()->set_range_end(range_.end());
    request.set_prev_kv(options_.previous);
    for (const auto& [from, position] : positions_) {
      *request.add_cursor() = position;
    }
    return member.watches().open(request, headers, signal);
  }
  etcdserverpb::WatchCreateRequest create;
  create.set_key(range_.key());
  create.set_range_end(range_.end());
  create.set_start_revision(revision());
  create.set_prev_kv(options_.previous);
  create.set_progress_notify(true);
  if (options_.ignore_puts) {
    create.add_filters(etcdserverpb::WatchCreateRequest::NOPUT);
  }
  if (options_.ignore_removes) {
    create.add_filters(etcdserverpb::WatchCreateRequest::NODELETE);
  }
  return member.watches().open(create, sharded_, headers, signal);
}

void WatchCursor::ask_for_progress(SharedWatch& stream) const {
  if (!sharded_) {
    stream.ask_for_progress();
  }
}

bool WatchCursor::locate(const MessageLite& message) {
  if (!locating()) {
    return false;
  }
  located_ = true;
  // Members reject a revision for several shards.
  if (const auto& shards = static_cast<const v1::WatchRangeResponse&>(message).cursor(); shards.size() == 1) {
    over_shards_ = true;
    auto& position = positions_[shards[0].from()] = shards[0];
    position.set_revision(std::max<std::int64_t>(revision() - 1, 1));  // revision 1 has no events
  }
  return true;
}

bool WatchCursor::return_to_revision() {
  if (!located_ || !over_shards_ || spans_shards_) {
    return false;
  }
  over_shards_ = false;
  positions_.clear();
  return true;
}

const etcdserverpb::WatchResponse& WatchCursor::of_etcd(const MessageLite& message) const {
  return over_shards_ ? etcdserverpb::WatchResponse::default_instance()
                      : static_cast<const etcdserverpb::WatchResponse&>(message);
}

std::int64_t WatchCursor::compaction(const MessageLite& message) const { return of_etcd(message).compact_revision(); }

std::optional<Status> WatchCursor::cancellation(const MessageLite& message) const {
  const auto& answer = of_etcd(message);
  if (!answer.canceled()) {
    return std::nullopt;
  }
  return Status{.code = Code::cancelled,
                .text = answer.cancel_reason(),
                .name = error_name({}, answer.cancel_reason()),
                .answered = true};
}

HistoryMark WatchCursor::mark(const MessageLite& message, std::string history) const {
  const auto& answer = of_etcd(message);
  auto found = mark(answer.header(), std::move(history));
  if (!sharded_ && !answer.events().empty()) {
    found.add({.revision = answer.events().rbegin()->kv().mod_revision()});
  }
  return found;
}

HistoryMark WatchCursor::mark(const etcdserverpb::ResponseHeader& header, std::string history) const {
  return {.history = std::move(history),
          .cluster = sharded_ ? 0 : header.cluster_id(),
          .revision = sharded_ ? 0 : header.revision()};
}

std::vector<Event> WatchCursor::advance(MessageLite& message) {
  if (over_shards_) {
    auto& answer = static_cast<v1::WatchRangeResponse&>(message);
    for (const auto& position : answer.cursor()) {
      positions_.insert_or_assign(position.from(), position);
      // The first response has all shards, and that of a split both halves.
      spans_shards_ = spans_shards_ || answer.cursor_size() > 1;
      revision_ = spans_shards_ ? 0 : position.revision() + 1;
    }
    return take_events(*answer.mutable_events());
  }
  auto& answer = static_cast<etcdserverpb::WatchResponse&>(message);
  // The response of a range in several shards has no revision.
  spans_shards_ = spans_shards_ || (!answer.events().empty() && answer.header().revision() == 0);
  if (spans_shards_) {
    revision_ = 0;
  } else if (!answer.created() || revision() == 0) {
    // The registration names the present revision, but earlier events may follow it.
    const auto& events = answer.events();
    const std::int64_t reached = events.empty() ? answer.header().revision() : events.rbegin()->kv().mod_revision();
    revision_ = std::max(revision(), reached + 1);
  }
  return take_events(*answer.mutable_events());
}

std::vector<Event> WatchCursor::take_events(google::protobuf::RepeatedPtrField<mvccpb::Event>& messages) const {
  std::vector<Event> events;
  events.reserve(static_cast<std::size_t>(messages.size()));
  for (auto& each : messages) {
    const bool removed = each.type() == mvccpb::Event::DELETE;
    // `Store/Watch` has no filters.
    if (removed ? options_.ignore_removes : options_.ignore_puts) {
      continue;
    }
    Event event{.type = removed ? Event::Type::remove : Event::Type::put};
    event.kv = to_key_value(std::move(*each.mutable_kv()));
    if (each.has_prev_kv()) {
      event.previous = to_key_value(std::move(*each.mutable_prev_kv()));
    }
    events.push_back(std::move(event));
  }
  return events;
}

}  // namespace concordkv::detail
