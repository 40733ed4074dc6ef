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

TEST(Lease, a_put_with_a_time_to_live_has_its_own_unless_it_is_refused) {
  const auto client = Cluster::shared().client();
  ASSERT_TRUE(succeeded(client.put("lease/c", "1", {.ttl = milliseconds(7'000'001)})));
  EXPECT_EQ(client.put("", "1", {.ttl = seconds(7002)}).error().name, "KEY_EMPTY");
  const auto ttls = granted_ttls(Cluster::shared());
  EXPECT_EQ(std::count(ttls.begin(), ttls.end(), 7001), 1);
  EXPECT_EQ(std::count(ttls.begin(), ttls.end(), 7002), 0);

  for (const auto& options : {PutOptions{.ttl = seconds(0)}, PutOptions{.lease = 1, .ttl = seconds(1)},
                              PutOptions{.keep_lease = true, .ttl = seconds(1)}}) {
    EXPECT_EQ(client.put("lease/d", "1", options).error().kind, ErrorKind::invalid);
  }
  EXPECT_EQ(client.batch({Operation::put("lease/d", "1", {.ttl = seconds(1)})}).error().kind, ErrorKind::invalid);
  EXPECT_FALSE(client.get("lease/d").value());
}

TEST(Lock, a_stop_ends_the_wait_but_no_held_lock) {
  const auto client = Cluster::shared().client();
  std::stop_source stop;  // NOLINT(misc-const-correctness): only libstdc++ has a const `request_stop`
  const LockOptions options{.ttl = long_ttl, .stop = stop.get_token()};
  auto holder = client.lock("lock/a", options).value();
  auto queue = client.watch(KeyRange::prefix("lock/a/"), {.start_revision = holder.fencing_revision() + 1}).value();
  auto waiter = std::async(std::launch::async, [&] { return client.lock("lock/a", options); });
  ASSERT_TRUE(succeeded(queue.next()));
  stop.request_stop();
  EXPECT_EQ(waiter.get().error().kind, ErrorKind::cancelled);
  EXPECT_EQ(client.range(KeyRange::prefix("lock/a/")).value().count, 1);
  EXPECT_TRUE(holder.held());
  ASSERT_TRUE(succeeded(holder.unlock()));
  EXPECT_FALSE(holder.held());
  EXPECT_FALSE(holder.lost().stop_requested()) << "this program released the lock";
}

TEST(Lock, the_destructor_releases_it) {
  const auto client = Cluster::shared().client();
  {
    const auto lock = client.lock("lock/b").value();
  }
  EXPECT_TRUE(succeeded(client.lock("lock/b", {.wait = milliseconds(0)})));
}

TEST(Lock, the_callback_of_its_loss_may_destroy_it) {
  const auto client = Cluster::shared().client();
  std::optional<Lock> lock = client.lock("lock/c", {.ttl = seconds(7003)}).value();
  const auto key = lock->key();
  std::promise<Error> lost;
  const std::stop_callback callback(lock->lost(), [&] {
    const auto reason = lock->failure().value();
    lock.reset();
    lost.set_value(reason);
  });
  ASSERT_TRUE(succeeded(client.remove(key)));
  EXPECT_EQ(lost.get_future().get().cause, "the key " + key + " was deleted");
  const auto ttls = granted_ttls(Cluster::shared());
  EXPECT_EQ(std::count(ttls.begin(), ttls.end(), 7003), 0);
}

TEST(Election, the_next_candidate_follows_a_leader) {
  const auto client = Cluster::shared().client();
  EXPECT_FALSE(client.leader("election/a").value());
  auto first = client.campaign("election/a", "one", {.ttl = long_ttl}).value();
  auto observer = client.observe("election/a").value();
  EXPECT_EQ(observer.next().value().value, "one");
  EXPECT_FALSE(observer.next(milliseconds(50)).value());
  ASSERT_TRUE(succeeded(first.proclaim("uno")));
  EXPECT_EQ(observer.next(long_ttl).value().value().value, "uno");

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
