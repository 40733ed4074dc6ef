#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>

#include "concordkv/error.hpp"

namespace concordkv {

namespace detail {
class LeaseState;
}

/// A lease that a thread of the client renews. The cluster deletes the keys of the lease when it ends.
///
/// The client counts the time to live from the moment before it sent the last successful renewal, and
/// subtracts a tenth, at most 1 s. So it reports a lost lease before the cluster ends it.
class Lease {
 public:
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  Lease(Lease&&) noexcept;
  Lease& operator=(Lease&&) noexcept;
  /// Revokes the lease. Waits for the answer, at most for the call timeout.
  ~Lease();

  [[nodiscard]] std::int64_t id() const noexcept;
  /// The granted time to live. The cluster may grant more than the request says.
  [[nodiscard]] std::chrono::seconds ttl() const noexcept;

  /// Whether the cluster is certain to keep the lease. Once false, it stays false.
  [[nodiscard]] bool alive() const noexcept;
  /// Stops when the lease is lost, but not when this program ends it. A callback runs in a thread of
  /// the client: keep it short, and let no exception leave it.
  [[nodiscard]] std::stop_token lost() const noexcept;
  /// The reason for the loss, or of the last failed renewal.
  [[nodiscard]] std::optional<Error> failure() const;

  /// Ends the lease and deletes its keys. After a temporary failure, the client keeps trying in the background.
  Result<void> revoke();
  /// Stops the renewals. The cluster keeps the lease and its keys until the time to live has passed.
  void stop();

 private:
  friend class Client;
  friend class Leadership;
  friend class Lock;
  explicit Lease(std::shared_ptr<detail::LeaseState> state);

  std::shared_ptr<detail::LeaseState> state_;
};

}  // namespace concordkv
