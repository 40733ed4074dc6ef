#include "proxy.hpp"

#include <charconv>
#include <cstdlib>

#include "text.hpp"

namespace concordkv::detail {

namespace {

constexpr int default_proxy_port = 80;

std::string percent_decoded(std::string_view text) {
  constexpr int hex = 16;
  std::string bytes;
  while (!text.empty()) {
    unsigned char byte = 0;
    const bool escape = text.size() >= 3 && text.front() == '%' &&
                        std::from_chars(text.data() + 1, text.data() + 3, byte, hex).ptr == text.data() + 3;
    bytes += escape ? static_cast<char>(byte) : text.front();
    text.remove_prefix(escape ? 3 : 1);
  }
  return bytes;
}

}  // namespace

Result<std::optional<Proxy>> Proxy::choose(const std::string& option) {
  const char* variable = std::getenv("CONCORD_PROXY");
  const bool from_variable = trimmed(option).empty() && variable != nullptr;
  std::string_view text = trimmed(from_variable ? std::string_view(variable) : std::string_view(option));
  if (text.empty() || lower_case(text) == "none") {
    return std::optional<Proxy>();
  }
  // The error does not quote the text, which may have a password.
  const auto refusal = [from_variable](const std::string& cause) {
    return unexpected(Error{.call = "open",
                            .cause = "the proxy is unusable: " + cause,
                            .next_step = std::string("write ") + (from_variable ? "CONCORD_PROXY" : "Options::proxy") +
                                         " as http://host:port, http://user:password@host:port or none"});
  };
  if (const auto end = text.find("://"); end != std::string_view::npos) {
    if (lower_case(text.substr(0, end)) != "http") {
      return refusal("its scheme is not http");
    }
    text.remove_prefix(end + 3);
  }
  Proxy proxy;
  if (const auto at = text.rfind('@'); at != std::string_view::npos) {
    const auto user = text.substr(0, at);
    proxy.authorization = "Basic " + to_base64(percent_decoded(user) + (!user.contains(':') ? ":" : ""));
    text.remove_prefix(at + 1);
  }
  const auto endpoint = Endpoint::parse(std::string(text), false, default_proxy_port);
  if (!endpoint) {
    return refusal(endpoint.error().cause);
  }
  proxy.address = endpoint->address();
  return std::optional(std::move(proxy));
}

}  // namespace concordkv::detail
