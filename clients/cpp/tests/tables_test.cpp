/// Replays `renewals.tsv`, `pages.tsv` and `cursors.tsv`.

#include <atomic>

#include "contract_table.hpp"
#include "renewal_schedule.hpp"
#include "scripted_member.hpp"
#include "text.hpp"
#include "watch_cursor.hpp"

namespace concordkv::test::table {

namespace {

using Reply = ScriptedMember::Reply;

/// Renews a lease on a given clock, one renewal at a time as its thread does.
class VirtualLease {
 public:
  explicit VirtualLease(std::chrono::seconds ttl) : ttl_(ttl), schedule_(ttl, {}) {}

  void replay(const Words& row) {
    const detail::TimePoint time(std::chrono::milliseconds(std::stoll(row.at(0))));
    advance(time);
    const auto& event = row.at(1);
    if (event == "held" || event == "lost") {
      EXPECT_EQ(schedule_.alive(time), event == "held");
    } else if (event == "sent") {
      EXPECT_GE(sent_, std::stoi(row.at(2)));
      EXPECT_LE(sent_, std::stoi(row.at(2).substr(row.at(2).rfind('.') + 1)));
    } else if (event == "respond" || event == "expire") {
      delay_ = std::chrono::milliseconds(event == "respond" ? std::stoll(row.at(2)) : 0);
      response_ = event == "respond" ? ttl_ : std::chrono::seconds(0);
    } else {
      EXPECT_TRUE(event == "fail" || event == "reject" || event == "drop");
      delay_ = std::chrono::hours(event == "drop" ? 1 : 0);
      response_.reset();
    }
  }

 private:
  struct Renewal {
    detail::TimePoint sent;
    detail::TimePoint end;
    std::optional<std::chrono::seconds> response;
  };

  void advance(detail::TimePoint time) {
    while (open_ ? open_->end <= time : schedule_.due() <= time && schedule_.alive(schedule_.due())) {
      if (open_) {
        now_ = open_->end;
        schedule_.finish(open_->sent, now_, open_->response);
        open_.reset();
      } else {
        now_ = std::max(now_, schedule_.due());
        const auto limit = schedule_.limit(now_);
        open_ = {now_, std::min(now_ + delay_, limit), now_ + delay_ < limit ? response_ : std::nullopt};
        sent_++;
      }
    }
  }

  std::chrono::seconds ttl_;
  detail::RenewalSchedule schedule_;
  detail::TimePoint now_;
  std::chrono::milliseconds delay_{0};
  std::optional<std::chrono::seconds> response_ = ttl_;
  std::optional<Renewal> open_;
  int sent_ = 0;
};

TEST(Tables, renewals) {
  std::unique_ptr<VirtualLease> lease;
  for_each_row("renewals.tsv", [&](const Words& row) {
    if (row.size() == 1) {
      lease.reset();
    } else if (row.at(1) == "grant") {
      lease = std::make_unique<VirtualLease>(std::chrono::seconds(std::stoll(row.at(2))));
    } else {
      ASSERT_TRUE(lease);
      lease->replay(row);
    }
  });
}

TEST(Tables, pages) {
  for_each_row("pages.tsv", [](const Words& row) {
    Words limits;
    std::optional<ScriptedMember> member([&](const std::string&, const std::string& bytes) {
      const auto request = decoded<etcdserverpb::RangeRequest>(bytes);
      EXPECT_EQ(request.key() + request.range_end() + std::to_string(request.revision()), "ab5");
      limits.push_back(std::to_string(request.limit()));
      return request.limit() > std::stoll(row.at(1)) ? Reply{.error = row.at(2)} : Reply{{""}};
    });
    const auto page = member->client().pages(KeyRange::prefix("a"), std::stoll(row.at(0)), {.revision = 5}).next();
    member.reset();
    EXPECT_EQ(joined(limits, ","), row.at(3));
    EXPECT_EQ(page ? "page" : page.error().name, row.at(4) == "error" ? row.at(2) : row.at(4));
  });
}

std::string parse_cursor(const std::string& escaped) {
  std::string text;
  for (std::size_t i = 0; escaped != "-" && i < escaped.size(); i++) {
    text += escaped[i] == '\\' ? std::string(" \t\n").at(std::string("stn").find(escaped[++i])) : escaped[i];
  }
  const auto parsed = detail::SnapshotCursor::parse(text);
  if (!parsed) {
    return "invalid";
  }
  detail::WatchCursor cursor("k", {}, false);
  cursor.start_after(*parsed);
  if (parsed->positions.empty()) {
    const auto& history = parsed->history;
    EXPECT_EQ(cursor.text(history), std::to_string(cursor.revision() - 1) + (history.empty() ? "" : "@" + history));
    return "start " + std::to_string(cursor.revision()) + (history.empty() ? "" : " " + history);
  }
  EXPECT_EQ(cursor.text(""), detail::trimmed(text));
  Words revisions;
  for (const auto& position : parsed->positions) {
    revisions.push_back(std::to_string(position.revision()));
  }
  return "shards " + joined(revisions, ",");
}

etcdserverpb::WatchResponse registration(std::int64_t revision) {
  etcdserverpb::WatchResponse response;
  response.set_created(true);
  response.mutable_header()->set_revision(revision);
  return response;
}

std::string resume_cursor(const std::string& cursor, std::int64_t revision, bool sharded) {
  const ScriptedMember member(
      [revision](const std::string& method, const std::string& bytes) {
        etcdserverpb::RangeResponse read;
        read.mutable_header()->set_revision(revision);
        if (method != "Watches") {
          return Reply{{method == "Watch" ? registration(revision).SerializeAsString() : read.SerializeAsString()}};
        }
        v1::WatchesResponse response;
        response.set_id(decoded<v1::WatchesRequest>(bytes).id());
        *response.mutable_keys() = registration(revision);
        return Reply{{response.SerializeAsString()}};
      },
      sharded);
  const auto watch = member.client().snapshot_at("k", cursor).value().watch();
  return watch ? "fits" : watch.error().kind == ErrorKind::compacted ? "differs" : watch.error().message();
}

std::string check_history(bool sharded, const Words& earlier, const std::string& next) {
  const auto mark = [cursor = detail::WatchCursor("k", {}, sharded)](const std::string& response) {
    const auto parts = split(response + "/0/0", '/');
    etcdserverpb::ResponseHeader header;
    header.set_cluster_id(std::stoull(parts.at(1)));
    header.set_revision(std::stoll(parts.at(2)));
    return cursor.mark(header, parts[0] == "-" ? "" : parts[0]);
  };
  detail::HistoryMark known;
  for (const auto& response : earlier) {
    EXPECT_TRUE(known.continues_in(mark(response)));
    known.add(mark(response));
  }
  return known.continues_in(mark(next)) ? "fits" : "differs";
}

TEST(Tables, cursors) {
  for_each_row("cursors.tsv", [](const Words& row) {
    if (row.at(0) == "text") {
      EXPECT_EQ(parse_cursor(row.at(1)), row.at(2));
    } else if (row.at(0) == "resume") {
      EXPECT_EQ(resume_cursor(row.at(1), std::stoll(row.at(2)), false), row.at(3));
      EXPECT_EQ(resume_cursor(row.at(1), std::stoll(row.at(2)), true), row.at(3));
    } else {
      ASSERT_EQ(row.at(0), "history");
      EXPECT_EQ(check_history(row.at(1) == "sharded", split(row.at(2), ','), row.at(3)), row.at(4));
    }
  });
}

TEST(IdleWatch, it_pauses_after_4_mib_until_its_reader_has_caught_up) {
  constexpr int events = 8;
  std::map<std::string, std::atomic<int>> connections;
  auto& large = connections["large"];
  auto& small = connections["small"];
  // Each connection delivers one event, so the limit must hold across connections.
  const auto script = [&](const std::string&, const std::string& bytes) {
    const auto request = decoded<etcdserverpb::WatchRequest>(bytes).create_request();
    etcdserverpb::WatchResponse response;
    response.mutable_header()->set_revision(1000);
    auto& pair = *response.add_events()->mutable_kv();
    pair.set_mod_revision(request.start_revision());
    pair.set_value(std::string(request.key() == "large" ? std::size_t{1} << 20U : 0, 'x'));
    connections.at(request.key())++;
    connections.at(request.key()).notify_all();
    return Reply{{registration(1000).SerializeAsString(), response.SerializeAsString()}};
  };
  const ScriptedMember member(script);
  auto watch = member.client().watch("large", {.start_revision = 1}).value();
  const auto await = [](const std::atomic<int>& count, int least) {
    for (int seen = count; seen < least; seen = count) {
      count.wait(seen);
    }
  };
  await(large, 5);
  const auto clock = member.client().watch("small", {.start_revision = 1}).value();
  await(small, 4);
  EXPECT_EQ(large, 5);
  EXPECT_EQ(watch.cursor(), "0");
  for (int revision = 1; revision <= events; revision++) {
    EXPECT_EQ(watch.revision(), revision);
    EXPECT_EQ(watch.next().value().at(0).kv.mod_revision, revision);
  }
}

}  // namespace
}  // namespace concordkv::test::table
