#include "transport.hpp"

#include <grpc/support/time.h>
#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include <charconv>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "channels.hpp"
#include "error_name.hpp"

namespace concordkv::detail {

namespace {

using Stub = grpc::TemplatedGenericStub<MessageLite, MessageLite>;

/// The limit of streams that RFC 9113 recommends as the least. gRPC tells neither the real limit, nor whether a call
/// has waited for a stream. So beyond this number of open calls, a request is sent only after its headers were written.
constexpr int assured_streams = 100;
/// The number of values of `Lane`.
constexpr std::size_t lanes = 2;

gpr_timespec monotonic(TimePoint deadline) {
  const auto rest = std::chrono::duration_cast<std::chrono::nanoseconds>(deadline - Clock::now());
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(rest.count(), GPR_TIMESPAN));
}

void set_headers(grpc::ClientContext& context, const Headers& headers) {
  if (headers.needs_leader) {
    context.AddMetadata("hasleader", "true");
  }
  if (!headers.token.empty()) {
    context.AddMetadata("token", headers.token);
  }
  if (!headers.keyspace.empty()) {
    context.AddMetadata("concord-keyspace", headers.keyspace);
  }
  if (headers.shard != 0) {
    context.AddMetadata("concord-shard", std::to_string(headers.shard));
    context.AddMetadata("concord-splits", "true");
  }
  if (!headers.idempotency_key.empty()) {
    context.AddMetadata("idempotency-key-bin", headers.idempotency_key);
  }
  if (headers.resent_after_millis != 0) {
    context.AddMetadata("concord-resent-after", std::to_string(headers.resent_after_millis));
  }
  for (const auto& [keyspace, token] : headers.other_tokens) {
    if (!token.empty()) {
      context.AddMetadata("concord-token-" + keyspace, token);
    }
  }
}

/// Whether the server sent the status. gRPC reports a lost connection in the same form, so this is known only
/// from codes that gRPC does not use for it, and from the texts of the servers.
bool sent_by_server(const grpc::Status& status) {
  const auto& text = status.error_message();
  switch (status.error_code()) {
    case grpc::CANCELLED:
    case grpc::DEADLINE_EXCEEDED:
    case grpc::INTERNAL:
    case grpc::UNAVAILABLE:
      return is_server_text(text);
    case grpc::UNKNOWN:
      return !text.empty() && !text.starts_with("Stream removed");
    default:
      return true;
  }
}

/// Whether gRPC may have made up a refusal, as it does from the code of `RST_STREAM` or `GOAWAY`. It does not tell
/// whether a status came in trailers.
bool is_made_up_refusal(const grpc::Status& status) {
  const auto& text = status.error_message();
  const bool refusal =
      status.error_code() == grpc::RESOURCE_EXHAUSTED || status.error_code() == grpc::PERMISSION_DENIED;
  return refusal && !is_server_text(text) && !text.starts_with("grpc: received message") &&
         !text.contains("Received http2 header with status");
}

std::string value_in(const std::multimap<grpc::string_ref, grpc::string_ref>& metadata, const char* key) {
  const auto found = metadata.find(key);
  return found == metadata.end() ? std::string() : std::string(found->second.begin(), found->second.end());
}

std::optional<std::uint64_t> parse_id(const std::string& text) {
  std::uint64_t id = 0;
  return std::from_chars(text.data(), text.data() + text.size(), id).ec == std::errc() ? std::optional(id)
                                                                                       : std::nullopt;
}

/// Whether the text of an unavailable call proves that no member has processed it. gRPC itself repeats a request after
/// the last stream of a GOAWAY. Its text for GOAWAY proves nothing, since earlier streams can end with it, too.
/// Nor does REFUSED_STREAM, which HAProxy also sends for requests that it has passed on.
bool is_unprocessed(const std::string& text) {
  return text.starts_with("failed to connect to all addresses") || text.starts_with("DNS resolution failed");
}

/// @param prefixed whether the member has offered the paths that etcd lacks
Status convert(const grpc::Status& status, const grpc::ClientContext& context, bool prefixed) {
  if (status.ok()) {
    return {.answered = true};
  }
  const auto& text = status.error_message();
  if (prefixed && status.error_code() == grpc::UNIMPLEMENTED && text.starts_with("unknown service concordkv.")) {
    return no_keyspaces();
  }
  const auto trailer = value_in(context.GetServerTrailingMetadata(), "concord-error");
  if (trailer.empty() && is_made_up_refusal(status)) {
    return {.code = Code::unavailable, .text = text};
  }
  return {
      .code = status.error_code(),
      .text = text,
      .name = error_name(trailer, text),
      .limit = value_in(context.GetServerTrailingMetadata(), "concord-limit"),
      .key = value_in(context.GetServerTrailingMetadata(), "concord-key-bin"),
      .ttl = std::chrono::seconds(parse_id(value_in(context.GetServerTrailingMetadata(), "concord-ttl")).value_or(0)),
      .named = !trailer.empty(),
      .prefixed = !value_in(context.GetServerTrailingMetadata(), "concord-prefixed").empty(),
      .answered = !trailer.empty() || sent_by_server(status),
      .unsent = trailer.empty() && status.error_code() == grpc::UNAVAILABLE && is_unprocessed(text)};
}

struct Path {
  std::string text;
  /// Whether the member has offered the paths that etcd lacks.
  bool prefixed;
};

/// What happens when an operation of gRPC ends. Its address is the tag of the operation.
using Completion = std::function<void(bool)>;

}  // namespace

/// A thread that completes the calls of one connection to each member.
///
/// The callback API of gRPC 1.51 has threads of its own, but it crashes when channels come and go.
class Poller {
 public:
  Poller() : thread_([this] { poll(); }) {}
  Poller(const Poller&) = delete;
  Poller& operator=(const Poller&) = delete;
  /// Waits for the end of all calls. They must have been cancelled.
  ~Poller() {
    {
      std::unique_lock lock(mutex_);
      idle_.wait(lock, [this] { return calls_ == 0; });
    }
    queue_.Shutdown();
    thread_.join();
  }

  grpc::CompletionQueue* queue() { return &queue_; }

  void begin_call() {
    const std::scoped_lock lock(mutex_);
    calls_++;
  }

  /// After this, the call starts no operation.
  void end_call() {
    const std::scoped_lock lock(mutex_);
    calls_--;
    idle_.notify_all();
  }

 private:
  void poll() {
    void* tag = nullptr;
    bool success = false;
    while (queue_.Next(&tag, &success)) {
      // With `begin_call`, this orders the start of a call before its end. gRPC does so, too, but the thread
      // sanitizer cannot see that.
      {
        const std::scoped_lock lock(mutex_);
      }
      (*static_cast<const Completion*>(tag))(success);
    }
  }

  grpc::CompletionQueue queue_;
  std::mutex mutex_;
  std::condition_variable idle_;
  int calls_ = 0;
  std::thread thread_;
};

namespace {

/// The state of a call that its caller and the poller share.
class Exchange final : public UnaryCall {
 public:
  /// @param open counts the open calls of the connection
  Exchange(Poller& poller, std::shared_ptr<std::atomic<int>> open, const MessageLite& answer,
           std::shared_ptr<Signal> signal)
      : poller_(poller),
        open_(std::move(open)),
        answer_(answer.New()),
        signal_(std::move(signal)),
        stepped_([this](bool success) { step(success); }),
        finished_([this](bool) { finish(); }) {}

  void start(std::shared_ptr<Exchange> self, Stub& stub, const Path& path, const MessageLite& request,
             const Headers& headers, TimePoint deadline) {
    self_ = std::move(self);
    prefixed_ = path.prefixed;
    context_.set_deadline(monotonic(deadline));
    set_headers(context_, headers);
    if ((*open_)++ >= assured_streams) {
      phase_ = Phase::held;
      held_.reset(request.New());
      held_->CheckTypeAndMergeFrom(request);
      stream_ = stub.PrepareCall(&context_, path.text, poller_.queue());
      poller_.begin_call();
      stream_->StartCall(&stepped_);
      return;
    }
    reader_ = stub.PrepareUnaryCall(&context_, path.text, request, poller_.queue());
    poller_.begin_call();
    reader_->StartCall();
    reader_->Finish(answer_.get(), &grpc_status_, &finished_);
  }

  [[nodiscard]] bool waits_for_stream() const noexcept override {
    return phase_ == Phase::held || phase_ == Phase::withdrawn;
  }

  bool withdraw() noexcept override {
    auto expected = Phase::held;
    phase_.compare_exchange_strong(expected, Phase::withdrawn);
    return waits_for_stream();
  }

  void cancel() {
    if (!done()) {
      context_.TryCancel();
    }
  }

  [[nodiscard]] bool done() const noexcept override { return done_.load(std::memory_order_acquire); }
  [[nodiscard]] const Status& status() const noexcept override { return status_; }
  std::unique_ptr<MessageLite> take_answer() override { return std::move(answer_); }

 private:
  /// A held request passes `held`, `writing` and `reading`, or ends as `withdrawn`. Other requests stay `direct`.
  enum class Phase { direct, held, withdrawn, writing, reading };

  /// Starts the next operation of a held request.
  void step(bool success) {
    auto phase = Phase::held;
    if (success && phase_.compare_exchange_strong(phase, Phase::writing)) {
      stream_->WriteLast(*held_, {}, &stepped_);
    } else if (phase_ == Phase::writing) {
      phase_ = Phase::reading;
      stream_->Read(answer_.get(), &stepped_);
    } else {
      if (success && waits_for_stream()) {
        cancel();
      }
      unanswered_ = !success || waits_for_stream();
      stream_->Finish(&grpc_status_, &finished_);
    }
  }

  void finish() {
    const auto self = std::move(self_);
    --*open_;
    status_ = convert(grpc_status_, context_, prefixed_);
    if (waits_for_stream() && !status_.unsent) {
      status_ = no_free_stream();
    } else if (unanswered_ && grpc_status_.ok()) {
      status_ = {.code = Code::internal, .text = "the call has ended without a response"};
    } else if (status_.text == "Received http2 header with status: 413") {
      status_ = {.code = Code::invalid_argument,
                 .text = "a proxy has rejected the request as too large (HTTP status 413)",
                 .answered = true};
    } else if (grpc_status_.ok()) {
      const auto& headers = context_.GetServerInitialMetadata();
      status_.member = parse_id(value_in(headers, "concord-member"));
      status_.leader = parse_id(value_in(headers, "concord-leader"));
      status_.datacenter = value_in(headers, "concord-datacenter-bin");
      status_.history = value_in(headers, "concord-history");
      status_.prefixed = headers.contains("concord-prefixed");
      status_.generation = -1;
      if (const auto found = headers.find("concord-generation"); found != headers.end()) {
        std::from_chars(found->second.begin(), found->second.end(), status_.generation);
      }
    }
    done_.store(true, std::memory_order_release);
    signal_->notify();
    poller_.end_call();
  }

  Poller& poller_;
  std::shared_ptr<std::atomic<int>> open_;
  grpc::ClientContext context_;
  std::unique_ptr<MessageLite> answer_;
  std::shared_ptr<Signal> signal_;
  Completion stepped_;
  Completion finished_;
  std::unique_ptr<grpc::ClientAsyncResponseReader<MessageLite>> reader_;
  std::unique_ptr<MessageLite> held_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<MessageLite, MessageLite>> stream_;
  std::atomic<Phase> phase_ = Phase::direct;
  bool unanswered_ = false;
  std::shared_ptr<Exchange> self_;
  grpc::Status grpc_status_;
  bool prefixed_ = false;
  Status status_;
  std::atomic<bool> done_ = false;
};

/// The state of a stream that its senders and the poller share.
class StreamExchange final : public RequestStream {
 public:
  StreamExchange(Poller& poller, const MessageLite& answer, Requests requests, std::shared_ptr<StreamListener> listener)
      : poller_(poller),
        requests_(requests),
        next_(answer.New()),
        listener_(std::move(listener)),
        started_([this](bool success) { start_done(success); }),
        written_([this](bool) { write_next(); }),
        read_([this](bool success) { read_done(success); }),
        finished_([this](bool) { finish_done(); }) {}

  void start(std::shared_ptr<StreamExchange> self, Stub& stub, const Path& path, const Headers& headers) {
    self_ = std::move(self);
    prefixed_ = path.prefixed;
    set_headers(context_, headers);
    stream_ = stub.PrepareCall(&context_, path.text, poller_.queue());
    poller_.begin_call();
    stream_->StartCall(&started_);
  }

  void send(const MessageLite& request) override {
    std::unique_ptr<MessageLite> copy(request.New());
    copy->CheckTypeAndMergeFrom(request);
    {
      const std::scoped_lock lock(mutex_);
      if (last_) {
        return;
      }
      outbox_.push_back(std::move(copy));
      if (std::exchange(writing_, true)) {
        return;
      }
    }
    write_next();
  }

  void cancel() {
    context_.TryCancel();
    change([this] { last_ = true; });
  }

 private:
  void start_done(bool success) {
    if (!success) {
      change([this] {
        reading_ = false;
        writing_ = false;
        last_ = true;
      });
      return;
    }
    write_next();
    stream_->Read(next_.get(), &read_);
  }

  /// Only the thread that has set `writing_` calls it, and then the completion of each write.
  void write_next() {
    const MessageLite* request = nullptr;
    change([&] {
      writing_ = !last_ && !outbox_.empty();
      if (writing_) {
        request_ = std::move(outbox_.front());
        outbox_.pop_front();
        request = request_.get();
      }
    });
    if (request != nullptr && requests_ == Requests::one) {
      stream_->WriteLast(*request, {}, &written_);
    } else if (request != nullptr) {
      stream_->Write(*request, &written_);
    }
  }

  void read_done(bool success) {
    if (success) {
      if (!history_) {
        history_ = value_in(context_.GetServerInitialMetadata(), "concord-history");
      }
      std::unique_ptr<MessageLite> empty(next_->New());
      listener_->received(std::exchange(next_, std::move(empty)), *history_);
    }
    bool read = false;
    change([&] {
      last_ = last_ || !success;
      read = !last_;
      reading_ = read;
    });
    if (read) {
      stream_->Read(next_.get(), &read_);
    }
  }

  void finish_done() {
    const auto self = std::move(self_);
    std::exchange(listener_, nullptr)->ended(convert(grpc_status_, context_, prefixed_));
    poller_.end_call();
  }

  /// Changes the state. Asks for the status of the call once no read and no write can follow.
  template <class Change>
  void change(Change apply) {
    {
      const std::scoped_lock lock(mutex_);
      apply();
      if (finishing_ || !last_ || reading_ || writing_) {
        return;
      }
      finishing_ = true;
    }
    stream_->Finish(&grpc_status_, &finished_);
  }

  Poller& poller_;
  Requests requests_;
  grpc::ClientContext context_;
  std::unique_ptr<MessageLite> request_;
  std::unique_ptr<MessageLite> next_;
  std::shared_ptr<StreamListener> listener_;
  std::optional<std::string> history_;
  Completion started_;
  Completion written_;
  Completion read_;
  Completion finished_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<MessageLite, MessageLite>> stream_;
  std::shared_ptr<StreamExchange> self_;
  grpc::Status grpc_status_;
  bool prefixed_ = false;

  std::mutex mutex_;
  std::deque<std::unique_ptr<MessageLite>> outbox_;
  bool reading_ = true;
  bool writing_ = true;
  /// Whether no read and no write can begin.
  bool last_ = false;
  bool finishing_ = false;
};

/// Returns the caller's pointer to an exchange. Its release cancels the call, which the poller still completes.
template <class Call>
std::shared_ptr<Call> cancelling(const std::shared_ptr<Call>& exchange) {
  return {exchange.get(), [exchange](Call*) { exchange->cancel(); }};
}

class GrpcConnections final : public Connections {
 public:
  GrpcConnections(const Endpoint& endpoint, const Dialing& dialing)
      : pollers_(dialing.pollers), channels_(endpoint, dialing, pollers_->size() + lanes) {
    while (open_.size() < pollers_->size()) {
      open_.push_back(std::make_shared<std::atomic<int>>(0));
    }
  }

  std::shared_ptr<UnaryCall> call(const char* method, const MessageLite& request, const MessageLite& answer,
                                  const Headers& headers, TimePoint deadline, std::shared_ptr<Signal> signal) override {
    const auto index = next();
    Stub stub(channels_.at(index));
    auto exchange = std::make_shared<Exchange>((*pollers_)[index], open_[index], answer, std::move(signal));
    exchange->start(exchange, stub, path(method), request, headers, deadline);
    return cancelling(exchange);
  }

  std::shared_ptr<RequestStream> stream(const char* method, const MessageLite& answer, Requests requests, Lane lane,
                                        const Headers& headers, std::shared_ptr<StreamListener> listener) override {
    const auto index = static_cast<std::size_t>(lane);
    Stub stub(channels_.at(pollers_->size() + index));
    auto exchange =
        std::make_shared<StreamExchange>((*pollers_)[index % pollers_->size()], answer, requests, std::move(listener));
    exchange->start(exchange, stub, path(method), headers);
    return cancelling(exchange);
  }

  [[nodiscard]] bool connected() const override { return channels_.connected(); }

  void retry_now() override { channels_.retry_now(); }

  void use_prefixed_paths() noexcept override { prefixed_ = true; }

 private:
  [[nodiscard]] Path path(std::string_view plain) const {
    const bool prefixed = prefixed_;
    const bool renamed = prefixed && plain.starts_with("/etcdserverpb.");
    return {renamed ? std::string("/concordkv.").append(plain.substr(1)) : std::string(plain), prefixed};
  }

  std::size_t next() { return next_.fetch_add(1, std::memory_order_relaxed) % pollers_->size(); }

  std::shared_ptr<Pollers> pollers_;
  /// One for each poller, then one for each `Lane`.
  Channels channels_;
  std::vector<std::shared_ptr<std::atomic<int>>> open_;
  std::atomic<std::size_t> next_ = 0;
  std::atomic<bool> prefixed_ = false;
};

}  // namespace

Status no_free_stream() {
  return {.code = Code::unavailable, .text = "the connection has no free stream", .unsent = true};
}

Status no_keyspaces() {
  return {.code = Code::unavailable,
          .text = "the server has no keyspaces (it is an etcd, or a proxy leads to one or drops health checks)",
          .unsent = true};
}

std::shared_ptr<Pollers> start_pollers(int connections) {
  return std::make_shared<Pollers>(static_cast<std::size_t>(connections));
}

std::unique_ptr<Connections> Connections::open(const Endpoint& endpoint, const Dialing& dialing) {
  return std::make_unique<GrpcConnections>(endpoint, dialing);
}

}  // namespace concordkv::detail
