#pragma once

#include <gtest/gtest.h>
#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "concordkv/concordkv.hpp"

namespace concordkv::test {

/// For `EXPECT_TRUE` and `ASSERT_TRUE`: a failure then has the message of the error.
template <class T>
testing::AssertionResult succeeded(const Result<T>& result) {
  return result ? testing::AssertionSuccess() : testing::AssertionFailure() << result.error().message();
}

/// Servers in processes of their own, with their data in a temporary directory.
///
/// `CONCORDKV_TEST_SERVER` is the program: `etcd`, or one with its flags. `CONCORDKV_TEST_PORT` is the
/// first of the ports.
class Cluster {
 public:
  struct Settings {
    int nodes = 3;
    /// Distance of the ports from the first one.
    int port_offset = 0;
    /// With these files, the client URLs use TLS.
    std::optional<Tls> tls = {};
    /// Further flags of each server.
    std::vector<std::string> flags = {};
  };

  /// Three nodes for all tests.
  static Cluster& shared();
  static int first_port();

  explicit Cluster(Settings settings);
  Cluster(const Cluster&) = delete;
  Cluster& operator=(const Cluster&) = delete;
  ~Cluster();

  [[nodiscard]] std::vector<std::string> endpoints() const;
  /// Returns a client whose calls have much time, since the machine may be busy.
  [[nodiscard]] Client client(Options options = {}) const;
  [[nodiscard]] const std::filesystem::path& directory() const noexcept { return directory_; }

  /// Waits until all nodes know the same leader.
  std::size_t leader() const;
  void kill(std::size_t node);
  void start(std::size_t node);
  void freeze(std::size_t node);
  void resume(std::size_t node);

 private:
  struct Node {
    std::string name;
    int port;
    pid_t process;
  };

  [[nodiscard]] std::string peers() const;

  Settings settings_;
  std::filesystem::path directory_;
  std::vector<Node> nodes_;
};

/// For leases that a test must not lose: on a busy machine, a cluster may have no leader for half a minute.
constexpr std::chrono::minutes long_ttl(10);

/// Calls `attempt` with a time limit until it returns true, each time with twice the limit. So a test of a limit
/// is short, and a busy machine does not break it.
template <class Duration, class Attempt>
bool patiently(Duration limit, const Attempt& attempt) {
  constexpr int attempts = 6;
  for (int i = 0; i < attempts; i++, limit *= 2) {
    if (attempt(limit)) {
      return true;
    }
  }
  return false;
}

/// Calls that the client does not offer.
void compact(const Cluster& cluster, std::int64_t revision);
/// Returns the time to live of each lease, in seconds.
std::vector<std::int64_t> granted_ttls(const Cluster& cluster);
/// Adds the user `root` and one with access to the keys below `prefix`, then turns authentication on.
void enable_users(const Cluster& cluster, const Tls& tls, const std::string& password, const std::string& user,
                  const std::string& prefix);

/// Runs a program and returns its exit code.
int run(const std::vector<std::string>& command);

}  // namespace concordkv::test
