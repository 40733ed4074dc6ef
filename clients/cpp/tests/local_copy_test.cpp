#include <gtest/gtest.h>

#include <future>
#include <stdexcept>

#include "cluster.hpp"

namespace concordkv::test {

namespace {

TEST(LocalCopy, a_listener_sees_its_change_and_may_throw) {
  const auto client = Cluster::shared().client();
  ASSERT_TRUE(succeeded(client.put("copy/a", "old")));
  std::promise<std::string> seen;
  auto copy = client.local_copy("copy/").value();
  copy.on_change([&](const LocalCopy::Change& change) {
    if (!change.events.empty() && change.events.back().kv.key == "copy/b") {
      seen.set_value(copy.get("copy/a").value().value + copy.get("copy/b").value().value);
    }
    throw std::runtime_error("the listener fails");
  });
  for (const auto* key : {"copy/a", "copy/b"}) {
    ASSERT_TRUE(succeeded(client.put(key, "1")));
  }
  EXPECT_EQ(seen.get_future().get(), "11");
  copy.close();
  EXPECT_EQ(copy.stale().value().kind, ErrorKind::cancelled);
  EXPECT_EQ(copy.pairs().size(), 2U);
  EXPECT_FALSE(copy.get("copy/c"));
}

TEST(LocalCopy, a_listener_learns_of_the_limit_and_of_the_reload) {
  const auto client = Cluster::shared().client();
  std::promise<void> stale;
  std::promise<void> reloaded;
  auto copy = client.local_copy("limited/", {.max_bytes = 20}).value();
  copy.on_change([&](const LocalCopy::Change& change) {
    if (change.stale && change.stale->kind == ErrorKind::invalid) {
      stale.set_value();
    } else if (change.reloaded && !change.stale) {
      reloaded.set_value();
    }
  });
  ASSERT_TRUE(succeeded(client.put("limited/a", std::string(12, 'x'))));
  stale.get_future().get();
  ASSERT_TRUE(succeeded(client.put("limited/a", std::string(11, 'x'))));
  reloaded.get_future().get();
  EXPECT_EQ(copy.get("limited/a").value().value.size(), 11U);
  EXPECT_EQ(client.local_copy("limited/", {.max_bytes = 0}).error().kind, ErrorKind::invalid);
}

TEST(LocalCopy, it_lasts_as_long_as_any_client_with_its_connections) {
  std::optional<Client> client = Cluster::shared().client();
  const auto copy = client->with_timeout(std::chrono::minutes(1)).local_copy("lasting/").value();
  EXPECT_NE(copy.stale().value_or(Error{}).kind, ErrorKind::cancelled);
  client.reset();
  EXPECT_EQ(copy.stale().value().kind, ErrorKind::cancelled);
}

TEST(LocalCopy, a_listener_may_destroy_it) {
  const auto client = Cluster::shared().client();
  std::optional<LocalCopy> copy = client.local_copy("destroyed/").value();
  std::promise<void> destroyed;
  copy->on_change([&](const LocalCopy::Change& change) {
    if (!change.events.empty()) {
      copy.reset();
      destroyed.set_value();
    }
  });
  ASSERT_TRUE(succeeded(client.put("destroyed/a", "1")));
  destroyed.get_future().get();
  EXPECT_FALSE(copy);
}

}  // namespace
}  // namespace concordkv::test
