#pragma once

#include <google/protobuf/message_lite.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "endpoint.hpp"
#include "proxy.hpp"
#include "signal.hpp"

/// Hides gRPC from the rest of the client.
namespace concordkv::detail {

using google::protobuf::MessageLite;

/// The codes of gRPC that the client distinguishes.
enum Code : int {
  ok = 0,
  cancelled = 1,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  aborted = 10,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  unauthenticated = 16,
};

struct Status {
  int code = ok;
  std::string text = {};
  /// As `error_name`.
  std::string name = {};
  /// The trailer `concord-limit`.
  std::string limit = {};
  /// Whether the server sent the name.
  bool named = false;
  /// Whether the server sent this status. Otherwise, the connection failed.
  bool answered = false;
  /// Whether the request certainly never left this machine.
  bool unsent = false;
  /// The headers `concord-member` and `concord-leader` of a successful answer. Only sharded keyspaces send the first.
  std::optional<std::uint64_t> member = {};
  std::optional<std::uint64_t> leader = {};
  /// The datacenter in the answer to a health check.
  std::string datacenter = {};
  /// Positive in the answer to a health check if it comes from the primary of a pair; -1: the answer has none.
  std::int64_t generation = 0;
  /// The header `concord-history` of a successful answer; empty: none.
  std::string history = {};
};

struct Headers {
  /// The member must refuse the call while it knows no leader.
  bool needs_leader = false;
  /// Identifies the user; empty: none.
  std::string token = {};
  /// Empty: none.
  std::string keyspace = {};
  /// The selected shard; 0: none.
  std::uint64_t shard = 0;
  /// The tokens for other keyspaces, by their names.
  std::map<std::string, std::string> other_tokens = {};
};

/// One request and its answer. The destructor cancels the call.
class UnaryCall {
 public:
  UnaryCall() = default;
  UnaryCall(const UnaryCall&) = delete;
  UnaryCall& operator=(const UnaryCall&) = delete;
  virtual ~UnaryCall() = default;

  [[nodiscard]] virtual bool done() const noexcept = 0;
  /// Only after `done`.
  [[nodiscard]] virtual const Status& status() const noexcept = 0;
  /// Only after `done` with code 0.
  virtual std::unique_ptr<MessageLite> take_answer() = 0;
};

/// The number of requests in a stream.
enum class Requests { one, many };

/// A call with several answers. Holds a few messages ahead of its reader. The destructor
/// cancels the call.
class MessageStream {
 public:
  MessageStream() = default;
  MessageStream(const MessageStream&) = delete;
  MessageStream& operator=(const MessageStream&) = delete;
  virtual ~MessageStream() = default;

  /// Returns null if none is waiting.
  virtual std::unique_ptr<MessageLite> poll() = 0;
  /// The header `concord-history`; empty: none. Only after a message.
  [[nodiscard]] virtual std::string history() const = 0;
  /// Sends another request, unless the one before is still on its way or the call ends.
  virtual bool send(const MessageLite& request) = 0;
  /// Whether the call has ended and all messages were polled.
  [[nodiscard]] virtual bool ended() const = 0;
  /// Only after `ended`.
  [[nodiscard]] virtual Status status() const = 0;
};

struct TlsFiles {
  std::string authorities = {};
  std::string certificate = {};
  std::string key = {};
  std::string server_name = {};
};

/// The threads that complete calls.
class Pollers;

std::shared_ptr<Pollers> start_pollers(int connections);

/// The settings that all connections of a client share.
struct Dialing {
  std::shared_ptr<Pollers> pollers;
  std::chrono::milliseconds timeout;
  /// For endpoints with TLS.
  TlsFiles tls = {};
  std::optional<Proxy> proxy = {};
};

/// The connections to one endpoint.
class Connections {
 public:
  Connections() = default;
  Connections(const Connections&) = delete;
  Connections& operator=(const Connections&) = delete;
  virtual ~Connections() = default;

  /// Sends a request. `signal` wakes the caller when the call is done.
  /// @param answer an empty message of the type of the answer
  virtual std::unique_ptr<UnaryCall> call(const char* method, const MessageLite& request, const MessageLite& answer,
                                          const Headers& headers, TimePoint deadline,
                                          std::shared_ptr<Signal> signal) = 0;
  virtual std::unique_ptr<MessageStream> stream(const char* method, const MessageLite& request,
                                                const MessageLite& answer, Requests requests, const Headers& headers,
                                                std::shared_ptr<Signal> signal) = 0;
  [[nodiscard]] virtual bool connected() const = 0;
  /// Ends the pause after failed connections, so that the next call tries again.
  virtual void retry_now() = 0;

  static std::unique_ptr<Connections> open(const Endpoint& endpoint, const Dialing& dialing);
};

}  // namespace concordkv::detail
