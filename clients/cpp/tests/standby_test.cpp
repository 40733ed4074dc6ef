#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <future>
#include <sstream>

#include "cluster.hpp"

namespace concordkv::test {

namespace {

/// A variable of `clients/with-standby.sh`.
std::string pair_variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

Client client_of_sites() {
  Options options;
  options.endpoints.clear();
  std::istringstream sites(pair_variable("CONCORD_TEST_SITES"));
  for (std::string site; std::getline(sites, site, ',');) {
    options.endpoints.push_back(site);
  }
  options.keyspace = "wide";
  options.user = "root";
  options.password = "secret";
  options.call_timeout = std::chrono::minutes(1);
  auto client = Client::open(options).value();
  EXPECT_TRUE(succeeded(client.put("cpp/idle", "")));
  return client;
}

TEST(Standby, calls_follow_the_primary) {
  if (pair_variable("CONCORD_TEST_SITES").empty()) {
    GTEST_SKIP() << "there is no standby";
  }
  const pid_t outdated = std::stoi(pair_variable("CONCORD_TEST_OUTDATED"));
  ::kill(outdated, SIGSTOP);  // until the clients have seen its successor
  const auto busy = client_of_sites();
  const auto idle = client_of_sites();
  ::kill(outdated, SIGCONT);
  auto watch = busy.watch("cpp/busy");
  ASSERT_TRUE(succeeded(watch));
  std::vector<std::string> written;
  std::string reasons;
  for (int round = 0; round < 2; round++) {
    auto switchover = std::async(std::launch::async, [] { return run({pair_variable("CONCORD_TEST_SWITCHOVER")}); });
    while (switchover.wait_for(std::chrono::milliseconds(20)) == std::future_status::timeout) {
      written.push_back(std::to_string(written.size()));
      ASSERT_TRUE(succeeded(busy.put("cpp/busy", written.back())));
    }
    ASSERT_EQ(switchover.get(), 0);
    ASSERT_TRUE(succeeded(idle.transact([](Transaction& transaction) {
      transaction.put("cpp/idle", "");
      return transaction.get("cpp/busy");
    })));
    // A write on a connection that a former standby has closed has an unknown outcome. A read is repeated.
    ASSERT_TRUE(succeeded(busy.get("cpp/busy")));
    const auto invalid = busy.put("number/1", "text");
    ASSERT_FALSE(invalid);
    EXPECT_EQ(invalid.error().kind, ErrorKind::rejected);
    reasons += invalid.error().cause;
  }
  EXPECT_NE(reasons.find("validator numbers refuses"), std::string::npos) << reasons;
  EXPECT_NE(reasons.find("validator numbers failed"), std::string::npos) << reasons;
  std::vector<std::string> seen;
  while (seen.size() < written.size()) {
    const auto events = watch->next(std::chrono::minutes(1));
    ASSERT_TRUE(succeeded(events));
    ASSERT_FALSE(events->empty());
    for (const auto& event : *events) {
      seen.push_back(event.kv.value);
    }
  }
  EXPECT_EQ(seen, written);
}

}  // namespace
}  // namespace concordkv::test
