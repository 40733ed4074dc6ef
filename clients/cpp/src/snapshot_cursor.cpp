#include "snapshot_cursor.hpp"

#include <algorithm>
#include <charconv>
#include <limits>

#include "messages.hpp"

namespace concordkv::detail {

namespace {

constexpr Method snapshot_method{"/concordkv.v1.Store/Snapshot", repeatable_call};
constexpr std::string_view shards_mark = "shards:";
constexpr std::string_view base64_digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

std::string to_base64(std::string_view bytes) {
  std::string text;
  unsigned bits = 0;
  unsigned count = 0;
  for (const char byte : bytes) {
    bits = (bits << 8U) | static_cast<unsigned char>(byte);
    for (count += 8; count >= 6; count -= 6) {
      text += base64_digits[(bits >> (count - 6)) & 63U];
    }
  }
  if (count > 0) {
    text += base64_digits[(bits << (6 - count)) & 63U];
  }
  return text.append((4 - text.size() % 4) % 4, '=');
}

std::optional<std::string> from_base64(std::string_view text) {
  std::string bytes;
  unsigned bits = 0;
  unsigned count = 0;
  for (const char digit : text.substr(0, text.find('='))) {
    bits = (bits << 6U) | (static_cast<unsigned>(base64_digits.find(digit)) & 63U);
    count += 6;
    if (count >= 8) {
      count -= 8;
      bytes += static_cast<char>(bits >> count);
    }
  }
  // The comparison finds other characters and a wrong padding.
  return to_base64(bytes) == text ? std::optional(bytes) : std::nullopt;
}

Result<v1::SnapshotReadResponse> call_snapshot(Core& core, const KeyRange& range, const RangeOptions& options,
                                               const SnapshotCursor& cursor, const Limit& limit) {
  v1::SnapshotReadRequest request;
  *request.mutable_range() = to_message(range, options);
  *request.mutable_cursor() = cursor.positions;
  return core.call<v1::SnapshotReadResponse>(snapshot_method, request, limit);
}

}  // namespace

std::optional<SnapshotCursor> SnapshotCursor::parse(std::string_view text) {
  constexpr std::string_view spaces = " \t\r\n";
  text = text.substr(0, text.find_last_not_of(spaces) + 1);
  text.remove_prefix(std::min(text.find_first_not_of(spaces), text.size()));
  if (!text.starts_with(shards_mark)) {
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size() || text.starts_with('-') ||
        number == std::numeric_limits<std::int64_t>::max()) {
      return std::nullopt;
    }
    return SnapshotCursor{.revision = number};
  }
  const auto bytes = from_base64(text.substr(shards_mark.size()));
  v1::WatchRangeRequest message;
  const auto damaged = [](const v1::WatchPosition& position) { return position.revision() <= 0; };
  if (!bytes || !message.ParseFromString(*bytes) || message.cursor().empty() ||
      std::any_of(message.cursor().begin(), message.cursor().end(), damaged)) {
    return std::nullopt;
  }
  return SnapshotCursor{.positions = message.cursor()};
}

std::string SnapshotCursor::text() const {
  if (positions.empty()) {
    return std::to_string(revision);
  }
  v1::WatchRangeRequest message;
  *message.mutable_cursor() = positions;
  return std::string(shards_mark) + to_base64(message.SerializeAsString());
}

Result<SnapshotCursor> take_snapshot(Core& core, const KeyRange& range, const Limit& limit) {
  return call_snapshot(core, range, {.count_only = true}, {}, limit).transform([](v1::SnapshotReadResponse&& answer) {
    return SnapshotCursor{.positions = answer.cursor()};
  });
}

Result<RangeResult> read_snapshot(Core& core, const KeyRange& range, RangeOptions options, const SnapshotCursor& cursor,
                                  const Limit& limit) {
  if (!cursor.positions.empty()) {
    return call_snapshot(core, range, options, cursor, limit).transform([](v1::SnapshotReadResponse&& answer) {
      return to_result(std::move(*answer.mutable_range()));
    });
  }
  if (options.revision != 0 || options.serializable) {
    return unexpected(Error{.call = snapshot_method.name(),
                            .cause = "a snapshot selects its own revision",
                            .next_step = "leave out RangeOptions::revision and serializable"});
  }
  options.revision = std::max<std::int64_t>(cursor.revision, 1);  // 0 would read the latest state
  return read(core, range, options, limit);
}

}  // namespace concordkv::detail
