#include "snapshot_cursor.hpp"

#include <algorithm>
#include <charconv>
#include <limits>

#include "failure.hpp"
#include "history_mark.hpp"
#include "messages.hpp"
#include "text.hpp"

namespace concordkv::detail {

namespace {

constexpr Method snapshot_method{"/concordkv.v1.Store/Snapshot", repeatable_call};
constexpr std::string_view shards_mark = "shards:";

Result<v1::SnapshotReadResponse> call_snapshot(Core& core, const KeyRange& range, const RangeOptions& options,
                                               const SnapshotCursor& cursor, const Limit& limit) {
  v1::SnapshotReadRequest request;
  *request.mutable_range() = to_message(range, options);
  *request.mutable_cursor() = cursor.positions;
  return core.call<v1::SnapshotReadResponse>(snapshot_method, request, limit);
}

Result<RangeResult> read_snapshot(Core& core, const KeyRange& range, RangeOptions options, const SnapshotCursor& cursor,
                                  const Limit& limit) {
  if (!cursor.positions.empty()) {
    return call_snapshot(core, range, options, cursor, limit).transform([](v1::SnapshotReadResponse&& answer) {
      return detail::to_result(std::move(*answer.mutable_range()));
    });
  }
  if (options.revision != 0 || options.serializable) {
    return unexpected(Error{.call = snapshot_method.name(),
                            .cause = "a snapshot selects its own revision",
                            .next_step = "leave out RangeOptions::revision and serializable"});
  }
  if (!cursor.history.empty()) {
    if (auto same = require_history(core, snapshot_method.name(), range, cursor, limit); !same) {
      return unexpected(std::move(same).error());
    }
  }
  options.revision = std::max<std::int64_t>(cursor.revision, 1);  // 0 would read the latest state
  return read(core, range, options, limit);
}

}  // namespace

std::optional<SnapshotCursor> SnapshotCursor::parse(std::string_view text) {
  text = trimmed(text);
  if (!text.starts_with(shards_mark)) {
    constexpr std::size_t history_digits = 16;
    std::string history;
    if (const auto at = text.find('@'); at != std::string_view::npos) {
      history = text.substr(at + 1);
      text = text.substr(0, at);
      if (history.size() != history_digits || history.find_first_not_of("0123456789abcdef") != std::string::npos) {
        return std::nullopt;
      }
    }
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size() || text.starts_with('-') ||
        number == std::numeric_limits<std::int64_t>::max()) {
      return std::nullopt;
    }
    return SnapshotCursor{.revision = number, .history = std::move(history)};
  }
  const auto bytes = from_base64(text.substr(shards_mark.size()));
  v1::WatchRangeRequest message;
  const auto damaged = [](const v1::WatchPosition& position) { return position.revision() <= 0; };
  if (!bytes || !message.ParseFromString(*bytes) || message.cursor().empty() || message.has_range() ||
      message.prev_kv() || std::any_of(message.cursor().begin(), message.cursor().end(), damaged)) {
    return std::nullopt;
  }
  return SnapshotCursor{.positions = message.cursor()};
}

std::string SnapshotCursor::text() const {
  if (positions.empty()) {
    return std::to_string(revision) + (history.empty() ? "" : "@" + history);
  }
  v1::WatchRangeRequest message;
  *message.mutable_cursor() = positions;
  return std::string(shards_mark) + to_base64(message.SerializeAsString());
}

Error other_history(const std::string& call) {
  return {.kind = ErrorKind::compacted,
          .call = call,
          .cause = "the keyspace has another history, as after a restore, so its revisions mean other changes",
          .next_step = std::string(start_over),
          .code = Code::out_of_range,
          .name = "COMPACTED"};
}

Result<void> require_history(Core& core, const std::string& call, const KeyRange& range, const SnapshotCursor& cursor,
                             const Limit& limit) {
  HistoryMark current;
  const auto request = to_message(KeyRange(range.key()), RangeOptions{.count_only = true});
  const auto answer = core.call<etcdserverpb::RangeResponse>(range_method, request, limit, &current.history);
  if (!answer) {
    return unexpected(answer.error());
  }
  current.revision = answer->header().revision();
  const HistoryMark expected{.history = cursor.history, .revision = cursor.revision};
  return expected.continues_in(current) ? Result<void>() : unexpected(other_history(call));
}

Result<SnapshotCursor> take_snapshot(Core& core, const KeyRange& range, const Limit& limit) {
  return call_snapshot(core, range, {.count_only = true}, {}, limit).transform([](v1::SnapshotReadResponse&& answer) {
    return SnapshotCursor{.positions = answer.cursor()};
  });
}

Result<RangeResult> read_page(Core& core, const KeyRange& range, RangeOptions& options, const SnapshotCursor* snapshot,
                              const Limit& limit) {
  for (;; options.limit /= 2) {
    auto page =
        snapshot != nullptr ? read_snapshot(core, range, options, *snapshot, limit) : read(core, range, options, limit);
    if (page && snapshot == nullptr && options.revision == 0 &&
        !core.sharded(limit).value()) {  // the answer has told it
      options.revision = page->revision;
    }
    if (page || page.error().name != "ANSWER_TOO_LARGE" || options.limit <= 1) {
      return page;
    }
  }
}

}  // namespace concordkv::detail
