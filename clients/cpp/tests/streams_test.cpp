#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <future>

#include "cluster.hpp"
#include "messages.hpp"

namespace concordkv::test {

namespace {

TEST(Streams, idle_watches_have_no_threads) {
  constexpr int count = 300;
  const auto threads = [] { return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {}); };
  const auto client = Cluster::shared().client();
  std::vector<Watch> watches;
  watches.push_back(client.watch("idle/first").value());
  const auto before = threads();
  for (int i = 0; i < count; i++) {
    watches.push_back(client.watch("idle/" + std::to_string(i)).value());
  }
  EXPECT_LT(threads() - before, count / 10);
}

TEST(Streams, a_blocked_loss_callback_stops_no_other_renewal) {
  const auto client = Cluster::shared().client();
  const auto lock = client.lock("streams/blocked", {.ttl = long_ttl}).value();
  std::promise<void> blocked;
  std::promise<void> released;
  const std::stop_callback block(lock.lost(), [&] {
    blocked.set_value();
    released.get_future().wait();
  });
  ASSERT_TRUE(succeeded(client.remove(lock.key())));
  blocked.get_future().wait();
  EXPECT_TRUE(patiently(std::chrono::seconds(1), [&client](std::chrono::seconds ttl) {
    auto watch = client.watch("streams/leased", {.ignore_puts = true}).value();
    const auto lease = client.grant_lease(ttl).value();
    return client.put("streams/leased", "1", {.lease = lease.id()}) &&
           watch.next(lease.ttl() + std::chrono::seconds(1)).value().empty() && lease.alive();
  }));
  released.set_value();
}

TEST(Streams, a_request_without_a_stream_is_sent_later_or_never) {
  constexpr int limit = 100;
  constexpr std::chrono::minutes patience(1);
  Cluster cluster({.nodes = 1, .port_offset = 60, .flags = {"--max-concurrent-streams=" + std::to_string(limit)}});
  (void)cluster.leader();
  const auto connections = detail::Connections::open(detail::Endpoint::parse(cluster.endpoints().at(0), false).value(),
                                                     {.pollers = detail::start_pollers(1), .timeout = patience});
  const auto signal = std::make_shared<detail::Signal>();
  const auto put = [&](const std::string& key, std::chrono::milliseconds timeout) {
    return connections->call(detail::put_method.path, detail::to_message(key, "1", {}),
                             etcdserverpb::PutResponse::default_instance(), {},
                             detail::after(detail::Clock::now(), timeout), signal);
  };
  const auto await = [&](const detail::UnaryCall& call) {
    while (!call.done()) {
      signal->wait_until(detail::TimePoint::max());
    }
    return call.status();
  };
  ASSERT_EQ(await(*put("first", patience)).code, detail::Code::ok);

  cluster.freeze(0);
  std::vector<std::shared_ptr<detail::UnaryCall>> open(limit);
  std::ranges::generate(open, [&] { return put("open", patience); });
  const auto later = put("held/later", patience);
  const auto withdrawn = put("held/withdrawn", patience);
  const auto overdue = await(*put("held/overdue", std::chrono::milliseconds(200)));
  EXPECT_TRUE(overdue.unsent);
  EXPECT_EQ(overdue.text, "the connection has no free stream");
  EXPECT_FALSE(open.back()->withdraw());
  EXPECT_TRUE(withdrawn->withdraw());
  cluster.resume(0);

  EXPECT_EQ(await(*later).code, detail::Code::ok);
  EXPECT_TRUE(await(*withdrawn).unsent);
  const auto stored = cluster.client().range(KeyRange::prefix("held/")).value().kvs;
  ASSERT_EQ(stored.size(), 1);
  EXPECT_EQ(stored.at(0).key, "held/later");
}

}  // namespace

}  // namespace concordkv::test
