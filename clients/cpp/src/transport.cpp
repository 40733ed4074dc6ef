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
#include <thread>
#include <utility>

#include "channels.hpp"
#include "error_name.hpp"

namespace concordkv::detail {

namespace {

using Stub = grpc::TemplatedGenericStub<MessageLite, MessageLite>;

/// Maximum number of received messages that wait for the reader of a stream.
constexpr std::size_t window = 16;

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
      return !text.empty() && text != "Stream removed";
    default:
      return true;
  }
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

Status convert(const grpc::Status& status, const grpc::ClientContext& context) {
  if (status.ok()) {
    return {.answered = true};
  }
  const auto& text = status.error_message();
  const auto trailer = value_in(context.GetServerTrailingMetadata(), "concord-error");
  return {
      .code = status.error_code(),
      .text = text,
      .name = error_name(trailer, text),
      .limit = value_in(context.GetServerTrailingMetadata(), "concord-limit"),
      .named = !trailer.empty(),
      .answered = !trailer.empty() || sent_by_server(status),
      .unsent = trailer.empty() && status.error_code() == grpc::UNAVAILABLE &&
                (text.starts_with("failed to connect to all addresses") || text.starts_with("DNS resolution failed"))};
}

/// What happens when an operation of gRPC ends. Its address is the tag of the operation.
class Completion {
 public:
  explicit Completion(std::function<void(bool)> action) : action_(std::move(action)) {}

  void run(bool success) const { action_(success); }

 private:
  std::function<void(bool)> action_;
};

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
    const std::lock_guard lock(mutex_);
    calls_++;
  }

  /// After this, the call starts no operation.
  void end_call() {
    const std::lock_guard lock(mutex_);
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
      { const std::lock_guard lock(mutex_); }
      static_cast<const Completion*>(tag)->run(success);
    }
  }

  grpc::CompletionQueue queue_;
  std::mutex mutex_;
  std::condition_variable idle_;
  int calls_ = 0;
  std::thread thread_;
};

/// One for each connection to a member.
class Pollers {
 public:
  explicit Pollers(std::size_t size) : pollers_(size) {}

  [[nodiscard]] std::size_t size() const noexcept { return pollers_.size(); }
  Poller& operator[](std::size_t index) { return pollers_[index]; }

 private:
  std::vector<Poller> pollers_;
};

namespace {

/// The state of a call that its caller and the poller share.
class Exchange {
 public:
  Exchange(Poller& poller, const MessageLite& answer, std::shared_ptr<Signal> signal)
      : poller_(poller), answer_(answer.New()), signal_(std::move(signal)), finished_([this](bool) { finish(); }) {}

  void start(std::shared_ptr<Exchange> self, Stub& stub, const char* method, const MessageLite& request,
             const Headers& headers, TimePoint deadline) {
    self_ = std::move(self);
    context_.set_deadline(monotonic(deadline));
    set_headers(context_, headers);
    reader_ = stub.PrepareUnaryCall(&context_, method, request, poller_.queue());
    poller_.begin_call();
    reader_->StartCall();
    reader_->Finish(answer_.get(), &grpc_status_, &finished_);
  }

  void cancel() { context_.TryCancel(); }
  [[nodiscard]] bool done() const noexcept { return done_.load(std::memory_order_acquire); }
  [[nodiscard]] const Status& status() const noexcept { return status_; }
  std::unique_ptr<MessageLite> take_answer() { return std::move(answer_); }

 private:
  void finish() {
    const auto self = std::move(self_);
    status_ = convert(grpc_status_, context_);
    if (grpc_status_.ok()) {
      const auto& headers = context_.GetServerInitialMetadata();
      status_.member = parse_id(value_in(headers, "concord-member"));
      status_.leader = parse_id(value_in(headers, "concord-leader"));
      status_.datacenter = value_in(headers, "concord-datacenter-bin");
      status_.history = value_in(headers, "concord-history");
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
  grpc::ClientContext context_;
  std::unique_ptr<MessageLite> answer_;
  std::shared_ptr<Signal> signal_;
  Completion finished_;
  std::unique_ptr<grpc::ClientAsyncResponseReader<MessageLite>> reader_;
  std::shared_ptr<Exchange> self_;
  grpc::Status grpc_status_;
  Status status_;
  std::atomic<bool> done_ = false;
};

class GrpcCall final : public UnaryCall {
 public:
  explicit GrpcCall(std::shared_ptr<Exchange> exchange) : exchange_(std::move(exchange)) {}
  GrpcCall(const GrpcCall&) = delete;
  GrpcCall& operator=(const GrpcCall&) = delete;
  ~GrpcCall() override {
    if (!done()) {
      exchange_->cancel();
    }
  }

  [[nodiscard]] bool done() const noexcept override { return exchange_->done(); }
  [[nodiscard]] const Status& status() const noexcept override { return exchange_->status(); }
  std::unique_ptr<MessageLite> take_answer() override { return exchange_->take_answer(); }

 private:
  std::shared_ptr<Exchange> exchange_;
};

/// The state of a stream that its reader and the poller share. It reads while there is room in the window.
class StreamExchange {
 public:
  StreamExchange(Poller& poller, const MessageLite& request, const MessageLite& answer, Requests requests,
                 std::shared_ptr<Signal> signal)
      : poller_(poller),
        requests_(requests),
        request_(request.New()),
        next_(answer.New()),
        signal_(std::move(signal)),
        started_([this](bool success) { start_done(success); }),
        written_([this](bool) { change([this] { writing_ = false; }); }),
        read_([this](bool success) { read_done(success); }),
        finished_([this](bool) { finish_done(); }) {
    request_->CheckTypeAndMergeFrom(request);
  }

  void start(std::shared_ptr<StreamExchange> self, Stub& stub, const char* method, const Headers& headers) {
    self_ = std::move(self);
    set_headers(context_, headers);
    stream_ = stub.PrepareCall(&context_, method, poller_.queue());
    poller_.begin_call();
    stream_->StartCall(&started_);
  }

  std::unique_ptr<MessageLite> poll() {
    std::unique_ptr<MessageLite> message;
    {
      const std::lock_guard lock(mutex_);
      if (messages_.empty()) {
        return nullptr;
      }
      message = std::move(messages_.front());
      messages_.pop_front();
      if (reading_ || last_) {
        return message;
      }
      reading_ = true;
      next_.reset(message->New());
    }
    stream_->Read(next_.get(), &read_);
    return message;
  }

  bool send(const MessageLite& request) {
    {
      const std::lock_guard lock(mutex_);
      if (writing_ || last_) {
        return false;
      }
      writing_ = true;
      request_->Clear();
      request_->CheckTypeAndMergeFrom(request);
    }
    stream_->Write(*request_, &written_);
    return true;
  }

  void cancel() {
    context_.TryCancel();
    change([this] { last_ = true; });
  }

  bool ended() {
    const std::lock_guard lock(mutex_);
    return done_ && messages_.empty();
  }

  std::string history() {
    const std::lock_guard lock(mutex_);
    return history_.value_or("");
  }

  Status status() {
    const std::lock_guard lock(mutex_);
    return status_;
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
    if (requests_ == Requests::one) {
      stream_->WriteLast(*request_, {}, &written_);
    } else {
      stream_->Write(*request_, &written_);
    }
    stream_->Read(next_.get(), &read_);
  }

  void read_done(bool success) {
    bool read = false;
    change([&] {
      last_ = last_ || !success;
      if (success) {
        messages_.push_back(std::move(next_));
        if (!history_) {
          history_ = value_in(context_.GetServerInitialMetadata(), "concord-history");
        }
      }
      read = !last_ && messages_.size() < window;
      reading_ = read;
      if (read) {
        next_.reset(messages_.back()->New());
      }
      signal_->notify();
    });
    if (read) {
      stream_->Read(next_.get(), &read_);
    }
  }

  void finish_done() {
    const auto self = std::move(self_);
    {
      const std::lock_guard lock(mutex_);
      status_ = convert(grpc_status_, context_);
      done_ = true;
    }
    signal_->notify();
    poller_.end_call();
  }

  /// Changes the state. Asks for the status of the call once no read and no write can follow.
  template <class Change>
  void change(Change apply) {
    {
      const std::lock_guard lock(mutex_);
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
  std::shared_ptr<Signal> signal_;
  Completion started_;
  Completion written_;
  Completion read_;
  Completion finished_;
  std::unique_ptr<grpc::ClientAsyncReaderWriter<MessageLite, MessageLite>> stream_;
  std::shared_ptr<StreamExchange> self_;
  grpc::Status grpc_status_;

  std::mutex mutex_;
  std::deque<std::unique_ptr<MessageLite>> messages_;
  Status status_;
  std::optional<std::string> history_;
  bool reading_ = true;
  bool writing_ = true;
  /// Whether no read and no write can begin.
  bool last_ = false;
  bool finishing_ = false;
  bool done_ = false;
};

class GrpcStream final : public MessageStream {
 public:
  explicit GrpcStream(std::shared_ptr<StreamExchange> exchange) : exchange_(std::move(exchange)) {}
  GrpcStream(const GrpcStream&) = delete;
  GrpcStream& operator=(const GrpcStream&) = delete;
  ~GrpcStream() override { exchange_->cancel(); }

  std::unique_ptr<MessageLite> poll() override { return exchange_->poll(); }
  [[nodiscard]] std::string history() const override { return exchange_->history(); }
  bool send(const MessageLite& request) override { return exchange_->send(request); }
  [[nodiscard]] bool ended() const override { return exchange_->ended(); }
  [[nodiscard]] Status status() const override { return exchange_->status(); }

 private:
  std::shared_ptr<StreamExchange> exchange_;
};

class GrpcConnections final : public Connections {
 public:
  GrpcConnections(std::shared_ptr<Pollers> pollers, std::vector<std::shared_ptr<grpc::Channel>> channels)
      : pollers_(std::move(pollers)), channels_(std::move(channels)) {}

  std::unique_ptr<UnaryCall> call(const char* method, const MessageLite& request, const MessageLite& answer,
                                  const Headers& headers, TimePoint deadline, std::shared_ptr<Signal> signal) override {
    const auto index = next();
    Stub stub(channels_[index]);
    auto exchange = std::make_shared<Exchange>((*pollers_)[index], answer, std::move(signal));
    exchange->start(exchange, stub, method, request, headers, deadline);
    return std::make_unique<GrpcCall>(std::move(exchange));
  }

  std::unique_ptr<MessageStream> stream(const char* method, const MessageLite& request, const MessageLite& answer,
                                        Requests requests, const Headers& headers,
                                        std::shared_ptr<Signal> signal) override {
    const auto index = next();
    Stub stub(channels_[index]);
    auto exchange = std::make_shared<StreamExchange>((*pollers_)[index], request, answer, requests, std::move(signal));
    exchange->start(exchange, stub, method, headers);
    return std::make_unique<GrpcStream>(std::move(exchange));
  }

  [[nodiscard]] bool connected() const override { return channels_.front()->GetState(false) == GRPC_CHANNEL_READY; }

  void retry_now() override {
    for (const auto& channel : channels_) {
      if (channel->GetState(false) == GRPC_CHANNEL_TRANSIENT_FAILURE) {
        grpc::experimental::ChannelResetConnectionBackoff(channel.get());
      }
    }
  }

 private:
  std::size_t next() { return next_.fetch_add(1, std::memory_order_relaxed) % channels_.size(); }

  std::shared_ptr<Pollers> pollers_;
  std::vector<std::shared_ptr<grpc::Channel>> channels_;
  std::atomic<std::size_t> next_ = 0;
};

}  // namespace

std::shared_ptr<Pollers> start_pollers(int connections) {
  return std::make_shared<Pollers>(static_cast<std::size_t>(connections));
}

std::unique_ptr<Connections> Connections::open(const Endpoint& endpoint, const Dialing& dialing) {
  return std::make_unique<GrpcConnections>(dialing.pollers, open_channels(endpoint, dialing, dialing.pollers->size()));
}

}  // namespace concordkv::detail
