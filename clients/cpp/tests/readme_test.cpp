#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>
#include <stdexcept>
#include <streambuf>
#include <thread>

#include "cluster.hpp"

/// The examples of the README.
namespace concordkv::test {

namespace {

using namespace std::chrono_literals;

TEST(Readme, the_first_program_runs) {
  const char* program = std::getenv("CONCORDKV_TEST_EXAMPLE");
  ASSERT_NE(program, nullptr) << "check.sh builds it";
  const auto endpoint = "CONCORD_ENDPOINT=" + Cluster::shared().endpoints().front();
  // Its calls have the default limits, which are short for a busy machine.
  EXPECT_TRUE(patiently(1, [&](int /*attempt*/) { return run({"env", endpoint, program}) == 0; }));
  EXPECT_EQ(Cluster::shared().client().get("greeting").value().value().value, "hello");
}

TEST(Readme, the_transaction_counts_down) {
  const auto client = Cluster::shared().client();
  ASSERT_TRUE(succeeded(client.remove("stock")));
#include "readme_transaction.inc"
  ASSERT_TRUE(left) << left.error().message();
  EXPECT_EQ(*left, 9);
}

TEST(Readme, the_key_has_a_lease) {
  const auto client = Cluster::shared().client();
#include "readme_ttl.inc"
  ASSERT_TRUE(succeeded(stored));
  EXPECT_NE(client.get("sessions/17").value().value().lease, 0);
}

TEST(Readme, the_client_with_options_reads) {
  const auto endpoint = Cluster::shared().endpoints().front();
#include "readme_options.inc"
  ASSERT_TRUE(succeeded(client));
  EXPECT_TRUE(succeeded(client->with_timeout(1min).get("a")));
}

TEST(Readme, the_order_counts_once) {
  const auto client = Cluster::shared().client();
  // A new cluster stores keys a moment after it is ready.
  const auto probe = [&] { return client.remove("unused", {.idempotency_key = "probe"}); };
  auto probed = probe();
  while (!probed && probed.error().name == "UPGRADE_NOT_FINALIZED") {
    probed = probe();
  }
  if (!probed && probed.error().cause.contains("needs ConcordKV 1.2")) {
    GTEST_SKIP() << "etcd has no idempotency keys";
  }
  for (int round = 0; round < 2; round++) {
#include "readme_order.inc"
    EXPECT_EQ(sold.value(), 1);
  }
}

TEST(Readme, the_guard_admits_the_holder) {
  const auto client = Cluster::shared().client();
  const auto lock = client.lock("locks/guard", {.ttl = long_ttl});
  ASSERT_TRUE(succeeded(lock));
#include "readme_guard.inc"
  EXPECT_TRUE(written.value().succeeded);
}

TEST(Readme, the_guarded_transaction_commits_only_for_the_holder) {
  const auto client = Cluster::shared().client();
  auto lock = client.lock("locks/accounts", {.ttl = long_ttl});
  ASSERT_TRUE(succeeded(lock));
#include "readme_guarded_transaction.inc"
  ASSERT_TRUE(succeeded(paid));

  ASSERT_TRUE(succeeded(lock->unlock()));
  int runs = 0;
  const auto careless = client.transact([&](Transaction& transaction) {
    runs++;
    transaction.put(lock->key(), "");
    (void)transaction.guard(*lock);
    transaction.put("account/ann", "0");
    return Result<void>();
  });
  ASSERT_FALSE(careless);
  EXPECT_EQ(careless.error().kind, ErrorKind::lease_lost);
  EXPECT_EQ(runs, 1);
  EXPECT_EQ(client.get("account/ann").value().value().value, "90");
}

TEST(Readme, the_copy_has_the_route) {
  const auto client = Cluster::shared().client();
  ASSERT_TRUE(succeeded(client.put("routes/shop", "east")));
  std::string route;
  const auto use = [&route](const std::string& value) { route = value; };
#include "readme_copy.inc"
  EXPECT_EQ(route, "east");
}

/// Ends an example at its first output.
class FirstOutput : public std::streambuf {
 public:
  FirstOutput() : terminal_(std::cout.rdbuf(this)) { std::cout.exceptions(std::ios::badbit); }
  FirstOutput(const FirstOutput&) = delete;
  FirstOutput& operator=(const FirstOutput&) = delete;
  ~FirstOutput() override {
    std::cout.exceptions(std::ios::goodbit);
    std::cout.rdbuf(terminal_);
  }

 protected:
  int_type overflow(int_type /*next*/) override { throw std::runtime_error("the example has written something"); }

 private:
  std::streambuf* terminal_;
};

TEST(Readme, the_lock_is_held_and_the_watch_reports_a_change) {
  const auto client = Cluster::shared().client();
  const std::jthread writer([&client](const std::stop_token& stop) {
    while (!stop.stop_requested()) {
      EXPECT_TRUE(succeeded(client.put("jobs/a", "1")));
    }
  });
  std::int64_t revision = 0;
  const auto work = [&revision](std::int64_t fencing_revision) {
    revision = fencing_revision;
    return false;
  };
  const auto example = [&] {
#include "readme_lock_and_watch.inc"
  };
  {
    const FirstOutput output;
    EXPECT_THROW(example(), std::runtime_error);
  }
  EXPECT_GT(revision, 0);
}

}  // namespace
}  // namespace concordkv::test
