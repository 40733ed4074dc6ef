#include <gtest/gtest.h>

#include <algorithm>
#include <future>
#include <thread>

#include "cluster.hpp"

namespace concordkv::test {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(Lease, renewals_keep_it_and_its_end_deletes_its_keys) {
  const auto client = Cluster::shared().client();
  EXPECT_TRUE(patiently(seconds(1), [&client](seconds ttl) {
    auto watch = client.watch("lease/a", {.ignore_puts = true}).value();
    auto lease = client.grant_lease(ttl).value();
    // Renewals are due after a third of the time to live.
    if (!client.put("lease/a", "1", {.lease = lease.id()}) || !watch.next(lease.ttl() + seconds(1)).value().empty() ||
        !lease.alive() || !lease.revoke()) {
      return false;
    }
    EXPECT_EQ(watch.next().value().at(0).type, Event::Type::remove);
    EXPECT_FALSE(lease.alive());
    EXPECT_FALSE(lease.lost().stop_requested()) << "this program ended the lease";
    return true;
  }));
}

TEST(Lease, a_stopped_lease_expires) {
  const auto client = Cluster::shared().client();
  auto watch = client.watch("lease/b", {.ignore_puts = true}).value();
  EXPECT_TRUE(patiently(seconds(1), [&](seconds ttl) {
    auto lease = client.grant_lease(ttl).value();
    if (!client.put("lease/b", "1", {.lease = lease.id()})) {
      return false;
    }
    lease.stop();
    EXPECT_EQ(watch.next().value().at(0).type, Event::Type::remove);
    return true;
  }));
}

TEST(Lock, one_holder_at_a_time_and_growing_fencing_revisions) {
  const auto client = Cluster::shared().client();
  auto first = client.lock("lock/a", {.ttl = long_ttl}).value();
  EXPECT_TRUE(first.held());

  const auto refused = client.lock("lock/a", {.wait = milliseconds(0)});
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::timeout) << refused.error().message();

  auto second = std::async(std::launch::async, [&client] { return client.lock("lock/a", {.ttl = long_ttl}); });
  EXPECT_EQ(second.wait_for(milliseconds(200)), std::future_status::timeout);
  ASSERT_TRUE(succeeded(first.unlock()));
  EXPECT_FALSE(first.held());
  const auto next = second.get();
  ASSERT_TRUE(next) << next.error().message();
  EXPECT_GT(next->fencing_revision(), first.fencing_revision());
}

TEST(Lock, candidates_win_in_their_order) {
  constexpr int candidates = 4;
  const auto client = Cluster::shared().client();
  auto first = client.lock("lock/queue", {.ttl = long_ttl}).value();
  auto watch = client.watch(KeyRange::prefix("lock/queue/"), {.ignore_removes = true}).value();
  std::vector<std::int64_t> order;
  std::vector<std::thread> threads;
  threads.reserve(candidates);
  for (int i = 0; i < candidates; i++) {
    threads.emplace_back([&] {
      const auto lock = client.lock("lock/queue", {.ttl = long_ttl}).value();
      order.push_back(lock.fencing_revision());  // the lock guards it
    });
    ASSERT_TRUE(watch.next()) << "each candidate writes a key";
  }
  ASSERT_TRUE(succeeded(first.unlock()));
  for (auto& thread : threads) {
    thread.join();
  }
  EXPECT_EQ(order.size(), candidates);
  EXPECT_TRUE(std::is_sorted(order.begin(), order.end()));
}

TEST(Lock, the_destructor_releases_it) {
  const auto client = Cluster::shared().client();
  { const auto lock = client.lock("lock/b").value(); }
  EXPECT_TRUE(succeeded(client.lock("lock/b", {.wait = milliseconds(0)})));
}

TEST(Lock, a_deleted_lease_is_reported) {
  const auto client = Cluster::shared().client();
  auto lock = client.lock("lock/c", {.ttl = seconds(6)}).value();
  std::promise<void> lost;
  const std::stop_callback callback(lock.lost(), [&lost] { lost.set_value(); });
  // Revoke the lease from elsewhere: a lease object of another client would renew it.
  revoke_lease(Cluster::shared(), client.get(lock.key()).value().value().lease);
  lost.get_future().get();
  EXPECT_FALSE(lock.held());
}

TEST(Election, the_next_candidate_follows_a_leader) {
  const auto client = Cluster::shared().client();
  EXPECT_FALSE(client.leader("election/a").value());
  auto first = client.campaign("election/a", "one", {.ttl = long_ttl}).value();
  auto observer = client.observe("election/a").value();
  EXPECT_EQ(observer.next().value().value, "one");
  ASSERT_TRUE(succeeded(first.proclaim("uno")));
  EXPECT_EQ(observer.next().value().value, "uno");

  auto second =
      std::async(std::launch::async, [&client] { return client.campaign("election/a", "two", {.ttl = long_ttl}); });
  ASSERT_TRUE(succeeded(first.resign()));
  const auto next = second.get();
  ASSERT_TRUE(next) << next.error().message();
  EXPECT_EQ(observer.next().value().value, "two");
  EXPECT_EQ(client.leader("election/a").value().value().key, next->key());
  EXPECT_FALSE(first.proclaim("late"));
}

TEST(Watch, reports_changes_in_order) {
  const auto client = Cluster::shared().client();
  auto watch = client.watch(KeyRange::prefix("watch/"), {.previous = true}).value();
  const auto put = client.put("watch/a", "1").value();
  ASSERT_TRUE(succeeded(client.batch({Operation::put("watch/a", "2"), Operation::put("watch/b", "3")})));
  ASSERT_TRUE(succeeded(client.remove("watch/a")));
  std::vector<Event> events;
  while (events.size() < 4) {
    const auto more = watch.next().value();
    events.insert(events.end(), more.begin(), more.end());
  }
  EXPECT_EQ(events[0].kv.mod_revision, put.revision);
  EXPECT_EQ(events[1].previous.value().value, "1");
  EXPECT_EQ(events[2].kv.key, "watch/b");
  EXPECT_EQ(events[3].type, Event::Type::remove);
  EXPECT_EQ(watch.revision(), events[3].kv.mod_revision + 1);

  auto history =
      client.watch(KeyRange::prefix("watch/"), {.start_revision = put.revision, .ignore_puts = true}).value();
  EXPECT_EQ(history.next().value().at(0).kv.mod_revision, events[3].kv.mod_revision);
}

TEST(Watch, a_compacted_revision_has_an_error_of_its_own) {
  // Another member may learn of the compaction later.
  const auto client =
      Client::open({.endpoints = {Cluster::shared().endpoints().front()}, .call_timeout = seconds(60)}).value();
  const auto old = client.put("compacted", "1").value().revision;
  const auto present = client.put("compacted", "2").value().revision;
  compact(Cluster::shared(), present);
  ASSERT_TRUE(succeeded(client.get("compacted")));
  auto watch = client.watch("compacted", {.start_revision = old}).value();
  const auto events = watch.next();
  ASSERT_FALSE(events);
  EXPECT_EQ(events.error().kind, ErrorKind::compacted);
  EXPECT_EQ(events.error().compact_revision, present);
  EXPECT_EQ(client.get("compacted", {.revision = old}).error().kind, ErrorKind::compacted);
}

TEST(Watch, cancel_wakes_the_reader) {
  const auto client = Cluster::shared().client();
  auto watch = client.watch("cancelled").value();
  auto reader = std::async(std::launch::async, [&watch] { return watch.next(); });
  watch.cancel();
  EXPECT_EQ(reader.get().error().kind, ErrorKind::cancelled);
}

}  // namespace
}  // namespace concordkv::test
