#include "channels.hpp"

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>

#include <utility>

namespace concordkv::detail {

namespace {

std::shared_ptr<grpc::Channel> open_channel(const Endpoint& endpoint, const Dialing& dialing, const TlsFiles& tls) {
  constexpr int first_pause_millis = 100;
  constexpr int max_pause_millis = 1000;
  constexpr int ping_millis = 10000;  // servers refuse pings in less than 5 s
  constexpr int ping_timeout_millis = 5000;
  constexpr int resend_limit_bytes = 64 << 20;
  grpc::ChannelArguments arguments;
  // gRPC sends a request again that follows the last stream of a GOAWAY, but only up to this size.
  arguments.SetInt(GRPC_ARG_PER_RPC_RETRY_BUFFER_SIZE, resend_limit_bytes);
  arguments.SetInt(GRPC_ARG_MAX_RECEIVE_MESSAGE_LENGTH, -1);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, first_pause_millis);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, max_pause_millis);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, static_cast<int>(dialing.timeout.count()));
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, ping_millis);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, ping_timeout_millis);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  // Otherwise, equal channels of a process share one connection.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  const bool other_name = endpoint.secure && !tls.server_name.empty();
  if (other_name) {
    arguments.SetSslTargetNameOverride(tls.server_name);
  }
  std::string target = endpoint.address();
  if (const auto& proxy = dialing.proxy) {
    // gRPC derives these arguments from GRPC_ARG_HTTP_PROXY, too, but then obeys the variable no_proxy.
    arguments.SetString("grpc.http_connect_server", target);
    if (!proxy->authorization.empty()) {
      arguments.SetString("grpc.http_connect_headers", "Proxy-Authorization:" + proxy->authorization);
    }
    arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, other_name ? tls.server_name : target);
    target = proxy->address;
  }
  const auto identity =
      endpoint.secure
          ? grpc::SslCredentials(
                {.pem_root_certs = tls.authorities, .pem_private_key = tls.key, .pem_cert_chain = tls.certificate})
          : grpc::InsecureChannelCredentials();
  return grpc::CreateCustomChannel("dns:///" + target, identity, arguments);
}

}  // namespace

Channels::Channels(Endpoint endpoint, Dialing dialing, std::size_t count)
    : endpoint_(std::move(endpoint)), dialing_(std::move(dialing)) {
  const auto files = endpoint_.secure ? dialing_.tls->current() : nullptr;
  while (slots_.size() < count) {
    slots_.push_back({open_channel(endpoint_, dialing_, files ? *files : TlsFiles()), files});
  }
}

std::shared_ptr<grpc::Channel> Channels::at(std::size_t index) {
  const std::scoped_lock lock(mutex_);
  auto& slot = slots_[index];
  if (slot.files && slot.channel->GetState(false) != GRPC_CHANNEL_READY) {
    if (const auto files = dialing_.tls->current(); files != slot.files) {
      slot = {open_channel(endpoint_, dialing_, *files), files};  // open calls keep the previous channel
    }
  }
  return slot.channel;
}

bool Channels::connected() const {
  const std::scoped_lock lock(mutex_);
  return slots_.front().channel->GetState(false) == GRPC_CHANNEL_READY;
}

void Channels::retry_now() {
  const std::scoped_lock lock(mutex_);
  for (const auto& slot : slots_) {
    if (slot.channel->GetState(false) == GRPC_CHANNEL_TRANSIENT_FAILURE) {
      grpc::experimental::ChannelResetConnectionBackoff(slot.channel.get());
    }
  }
}

}  // namespace concordkv::detail
