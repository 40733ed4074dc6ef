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
#include "tls_files.hpp"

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
  /// The trailers `concord-key-bin` and `concord-ttl`.
  std::string key = {};
  std::chrono::seconds ttl = {};
  /// Whether the server sent the name.
  bool named = false;
  /// Whether the server has offered the paths that etcd lacks.
  bool prefixed = false;
  /// Whether the server sent this status. Otherwise, the connection failed.
  bool answered = false;
  /// Whether the request never left this machine, or has never reached a member.
  bool unsent = false;
  /// Whether a watch has ended only to resume from its position. Its member has no fault.
  bool resume = false;
  /// The headers `concord-member` and `concord-leader` of a successful answer. Only sharded keyspaces send the first.
  std::optional<std::uint64_t> member = {};
  std::optional<std::uint64_t> leader = {};
  /// The datacenter in the answer to a health check.
  std::string datacenter = {};
  /// Positive if a primary with a standby has responded to the health check, or -1 if the response has none.
  std::int64_t generation = 0;
  /// The header `concord-history` of a successful answer; empty: none.
  std::string history = {};
};

/// The status of a request that has waited in vain for a stream.
Status no_free_stream();
/// The status of a call at a server that ignores the selection of a keyspace.
Status no_keyspaces();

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
  /// Empty: none.
  std::string idempotency_key = {};
  /// The time since the first request with this key; 0: this is a first request.
  std::uint32_t resent_after_millis = 0;
};

/// One request and its answer. The release of its pointer cancels the call.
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
  /// Whether the request is held back until its connection has a free stream.
  [[nodiscard]] virtual bool waits_for_stream() const noexcept = 0;
  /// Returns whether the request waits for a stream. If so, it will never be sent.
  virtual bool withdraw() noexcept = 0;
};

/// The number of requests in a stream.
enum class Requests { one, many };

/// The connection of a stream. Streams last long, so they stay off the connections of other calls, whose number of
/// streams is limited. Each connection opens at its first use.
enum class Lane { watches, renewals };

/// Receives the responses of a stream in a thread of `Pollers`. It must not block, nor own a `Connections`.
class StreamListener {
 public:
  StreamListener() = default;
  StreamListener(const StreamListener&) = delete;
  StreamListener& operator=(const StreamListener&) = delete;
  virtual ~StreamListener() = default;

  /// @param history the header `concord-history`; empty: none
  virtual void received(std::unique_ptr<MessageLite> message, const std::string& history) = 0;
  virtual void ended(const Status& status) = 0;
};

/// The requests of a call with several responses. The release of its pointer cancels the call.
class RequestStream {
 public:
  RequestStream() = default;
  RequestStream(const RequestStream&) = delete;
  RequestStream& operator=(const RequestStream&) = delete;
  virtual ~RequestStream() = default;

  /// Queues a request without waiting. The caller bounds their number.
  virtual void send(const MessageLite& request) = 0;
};

/// The threads that complete calls: one for each connection to a member.
class Poller;
using Pollers = std::vector<Poller>;

std::shared_ptr<Pollers> start_pollers(int connections);

/// The settings that all connections of a client share.
struct Dialing {
  std::shared_ptr<Pollers> pollers;
  std::chrono::milliseconds timeout;
  /// It is null if no endpoint can use TLS.
  std::shared_ptr<TlsSource> tls = {};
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
  virtual std::shared_ptr<UnaryCall> call(const char* method, const MessageLite& request, const MessageLite& answer,
                                          const Headers& headers, TimePoint deadline,
                                          std::shared_ptr<Signal> signal) = 0;
  virtual std::shared_ptr<RequestStream> stream(const char* method, const MessageLite& answer, Requests requests,
                                                Lane lane, const Headers& headers,
                                                std::shared_ptr<StreamListener> listener) = 0;
  [[nodiscard]] virtual bool connected() const = 0;
  /// Ends the pause after failed connections, so that the next call tries again.
  virtual void retry_now() = 0;
  /// Sends all later calls of etcd's services to paths that etcd lacks, so that it cannot ignore their keyspace.
  virtual void use_prefixed_paths() noexcept = 0;

  static std::unique_ptr<Connections> open(const Endpoint& endpoint, const Dialing& dialing);
};

}  // namespace concordkv::detail
