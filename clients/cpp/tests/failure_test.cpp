#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <thread>

#include "cluster.hpp"

namespace concordkv::test {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// A client that begins with one member.
Client client_of(const Cluster& cluster, std::size_t node) {
  auto endpoints = cluster.endpoints();
  std::ranges::rotate(endpoints, endpoints.begin() + static_cast<std::ptrdiff_t>(node));
  return Client::open({.endpoints = endpoints, .call_timeout = seconds(60)}).value();
}

/// Writes numbered keys in several threads until it is stopped.
class Load {
 public:
  explicit Load(const Client& client) {
    constexpr int writers = 4;
    for (int writer = 0; writer < writers; writer++) {
      threads_.emplace_back([this, &client, writer] {
        for (int i = 0; !stop_; i++) {
          write(client, "load/" + std::to_string(writer) + "/" + std::to_string(i));
        }
      });
    }
  }
  Load(const Load&) = delete;
  Load& operator=(const Load&) = delete;
  ~Load() { stop(); }

  void await(std::size_t more) const {
    const auto goal = written_ + more;
    while (written_ < goal) {
      std::this_thread::yield();
    }
  }

  /// Returns the acknowledged keys with their revisions.
  std::map<std::string, std::int64_t> stop() {
    stop_ = true;
    for (auto& thread : threads_) {
      thread.join();
    }
    threads_.clear();
    return acknowledged_;
  }

 private:
  void write(const Client& client, const std::string& key) {
    const auto result = client.put(key, "x");
    if (result) {
      const std::scoped_lock lock(mutex_);
      acknowledged_.emplace(key, result->revision);
      written_++;
    } else {
      EXPECT_FALSE(result.error().next_step.empty()) << result.error().message();
    }
  }

  std::atomic<bool> stop_ = false;
  std::atomic<std::size_t> written_ = 0;
  std::mutex mutex_;
  std::map<std::string, std::int64_t> acknowledged_;
  std::vector<std::thread> threads_;
};

/// Adds the next events, each of which must have a new revision.
bool read(Watch& watch, std::map<std::string, std::int64_t>& seen) {
  const auto revision = watch.revision();
  const auto events = watch.next(seconds(60));
  EXPECT_TRUE(events) << events.error().message();
  EXPECT_FALSE(events && events->empty()) << "no event after the " << seen.size() << " before";
  if (!events || events->empty()) {
    return false;
  }
  for (const auto& event : *events) {
    EXPECT_GE(event.kv.mod_revision, revision) << "repeated event of " << event.kv.key;
    EXPECT_TRUE(seen.emplace(event.kv.key, event.kv.mod_revision).second);
  }
  return true;
}

/// Counts in a `transact` block until it is stopped.
class Counter {
 public:
  explicit Counter(const Client& client) : thread_([this, &client] { count(client); }) {}
  Counter(const Counter&) = delete;
  Counter& operator=(const Counter&) = delete;
  ~Counter() { stop(); }

  void stop() {
    stop_ = true;
    if (thread_.joinable()) {
      thread_.join();
    }
  }

  /// Only after `stop`.
  [[nodiscard]] int added() const { return added_; }
  [[nodiscard]] int unknown() const { return unknown_; }

 private:
  void count(const Client& client) {
    while (!stop_) {
      const auto sum = client.transact([](Transaction& transaction) -> Result<void> {
        const auto old = transaction.get("counter");
        if (!old) {
          return unexpected(old.error());
        }
        transaction.put("counter", std::to_string(std::stoi(old->value_or("0")) + 1));
        return {};
      });
      added_ += sum ? 1 : 0;
      unknown_ += !sum && sum.error().may_be_applied() ? 1 : 0;
    }
  }

  std::atomic<bool> stop_ = false;
  int added_ = 0;
  int unknown_ = 0;
  std::thread thread_;
};

TEST(Failover, a_killed_leader_loses_no_write_event_or_lock) {
  constexpr std::size_t writes = 50;
  auto& cluster = Cluster::shared();
  const auto leader = cluster.leader();
  const auto client = client_of(cluster, leader);
  auto watch = client.watch(KeyRange::prefix("load/")).value();
  const auto lock = client.lock("failover", {.ttl = long_ttl}).value();

  Load load(client);
  Counter counter(client);
  load.await(writes);
  std::map<std::string, std::int64_t> seen;
  ASSERT_TRUE(read(watch, seen));
  cluster.kill(leader);
  ASSERT_TRUE(read(watch, seen));
  load.await(writes);
  cluster.start(leader);
  load.await(writes);
  const auto acknowledged = load.stop();
  counter.stop();
  const int count = std::stoi(client.get("counter").value().value().value);
  EXPECT_GE(count, counter.added());
  EXPECT_LE(count, counter.added() + counter.unknown());

  const auto stored = client.range(KeyRange::prefix("load/"), {.keys_only = true}).value();
  std::map<std::string, std::int64_t> expected;
  for (const auto& kv : stored.kvs) {
    expected.emplace(kv.key, kv.mod_revision);
  }
  for (const auto& [key, revision] : acknowledged) {
    ASSERT_EQ(expected[key], revision) << "lost write of " << key;
  }
  while (seen.size() < expected.size() && read(watch, seen)) {
  }
  EXPECT_EQ(seen, expected);
  EXPECT_TRUE(lock.held());
  EXPECT_EQ(client.get(lock.key()).value().value().create_revision, lock.fencing_revision());
  cluster.leader();
}

TEST(Failover, a_frozen_member_is_avoided) {
  auto& cluster = Cluster::shared();
  for (const auto& wanted : {true, false}) {
    const auto leader = cluster.leader();
    const auto frozen = wanted ? leader : (leader + 1) % cluster.endpoints().size();
    const auto client = client_of(cluster, frozen);
    auto watch = client.watch("frozen").value();
    cluster.freeze(frozen);
    const auto read = client.get("frozen");
    EXPECT_TRUE(read) << read.error().message();
    const auto written = client.put("frozen", "1");
    EXPECT_TRUE(written) << written.error().message();
    const auto events = watch.next(seconds(60));
    EXPECT_TRUE(events && events->size() == 1);
    cluster.resume(frozen);
  }
  cluster.leader();
}

TEST(Failover, without_a_majority_nothing_is_applied_and_the_lease_ends) {
  auto& cluster = Cluster::shared();
  const auto client = cluster.client();
  const auto lease = client.grant_lease(seconds(5)).value();
  ASSERT_TRUE(succeeded(client.put("minority", "1", {.lease = lease.id()})));
  std::atomic<bool> lost = false;
  const std::stop_callback callback(lease.lost(), [&lost] {
    lost = true;
    lost.notify_all();
  });
  cluster.kill(0);
  cluster.kill(1);
  lost.wait(false);
  EXPECT_FALSE(lease.alive());
  EXPECT_EQ(lease.failure().value().kind, ErrorKind::lease_lost);

  // The last member may wait for the old leader at first.
  auto refused = client.with_timeout(milliseconds(500)).put("minority", "2");
  for (int attempt = 0; attempt < 60 && !refused && refused.error().kind != ErrorKind::unreachable; attempt++) {
    refused = client.with_timeout(milliseconds(500)).put("minority", "2");
  }
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::unreachable) << refused.error().message();
  EXPECT_FALSE(refused.error().may_be_applied());
  EXPECT_TRUE(succeeded(client.get("minority", {.serializable = true}))) << "a read of one member needs no leader";

  cluster.start(0);
  cluster.start(1);
  cluster.leader();
  EXPECT_TRUE(succeeded(client.put("minority", "3")));
}

}  // namespace
}  // namespace concordkv::test
