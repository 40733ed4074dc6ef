#include "concordkv/client.hpp"
#include "messages.hpp"
#include "watch_state.hpp"

namespace concordkv {

namespace {

constexpr detail::Method snapshot_method{"/concordkv.v1.Store/Snapshot", detail::repeatable_call};

/// @param cursor empty: take a new snapshot
Result<v1::SnapshotReadResponse> read_snapshot(detail::Core& core, const KeyRange& range, const RangeOptions& options,
                                               const detail::SnapshotCursor& cursor, const detail::Limit& limit) {
  v1::SnapshotReadRequest request;
  *request.mutable_range() = detail::to_message(range, options);
  *request.mutable_cursor() = cursor.positions;
  return core.call<v1::SnapshotReadResponse>(snapshot_method, request, limit);
}

}  // namespace

Pages Client::pages(const KeyRange& range, std::int64_t page_size, RangeOptions options) const {
  return {core_, timeout_, range, page_size, options, nullptr};
}

Pages::Pages(std::shared_ptr<detail::Core> core, std::chrono::milliseconds timeout, KeyRange range,
             std::int64_t page_size, RangeOptions options, std::shared_ptr<const detail::SnapshotCursor> snapshot)
    : core_(std::move(core)),
      timeout_(timeout),
      range_(std::move(range)),
      options_(options),
      snapshot_(std::move(snapshot)) {
  options_.limit = page_size < 1 ? 1 : page_size;
  options_.sort_by = SortBy::key;
  options_.descending = false;
  options_.count_only = false;
}

Result<std::vector<KeyValue>> Pages::next() {
  if (done_) {
    return std::vector<KeyValue>();
  }
  const auto limit = detail::Limit::of(timeout_);
  const auto unwrap = [](v1::SnapshotReadResponse&& answer) {
    return detail::to_result(std::move(*answer.mutable_range()));
  };
  auto page = snapshot_ ? read_snapshot(*core_, range_, options_, *snapshot_, limit).transform(unwrap)
                        : detail::read(*core_, range_, options_, limit);
  if (!page) {
    return unexpected(std::move(page).error());
  }
  if (!snapshot_ && options_.revision == 0 && !core_->sharded(limit).value()) {  // the answer has told it
    options_.revision = page->revision;
  }
  done_ = !page->more || page->kvs.empty();
  if (!done_) {
    range_ = detail::behind(range_, page->kvs.back().key);
  }
  return std::move(page->kvs);
}

Result<Snapshot> Client::snapshot(const KeyRange& range) const {
  return read_snapshot(*core_, range, {.count_only = true}, {}, detail::Limit::of(timeout_))
      .transform([&](v1::SnapshotReadResponse&& answer) {
        auto cursor = std::make_shared<detail::SnapshotCursor>();
        cursor->positions = answer.cursor();
        return Snapshot(core_, timeout_, range, std::move(cursor));
      });
}

Pages Snapshot::pages(std::int64_t page_size, RangeOptions options) const {
  return {core_, timeout_, range_, page_size, options, cursor_};
}

Result<Watch> Snapshot::watch(const WatchOptions& options) const {
  if (options.start_revision != 0) {
    return unexpected(Error{.call = "Watch",
                            .cause = "the watch starts after its snapshot",
                            .next_step = "leave out WatchOptions::start_revision"});
  }
  return detail::WatchState::open(core_, range_, options, detail::Limit::of(timeout_), 0, cursor_.get())
      .transform([](std::shared_ptr<detail::WatchState>&& state) { return Watch(std::move(state)); });
}

}  // namespace concordkv
