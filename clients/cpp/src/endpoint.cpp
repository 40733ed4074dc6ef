#include "endpoint.hpp"

#include <arpa/inet.h>

#include <charconv>
#include <optional>
#include <string_view>

#include "text.hpp"

namespace concordkv::detail {

namespace {

constexpr int max_port = 65535;

unexpected<Error> invalid(const std::string& text, const std::string& cause) {
  return unexpected(Error{.kind = ErrorKind::invalid,
                          .call = "open",
                          .endpoint = text,
                          .cause = cause,
                          .next_step = "write endpoints as host:port, http://host:port or https://host:port"});
}

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (lower_case(text.substr(0, prefix.size())) != prefix) {
    return false;
  }
  text.remove_prefix(prefix.size());
  return true;
}

/// Returns the address if the host is one. An IPv4 address is mapped to IPv6.
std::optional<in6_addr> ip_address(const std::string& host) {
  in6_addr address{};
  const std::string text = !host.contains(':') ? "::ffff:" + host : host;
  return inet_pton(AF_INET6, text.c_str(), &address) == 1 ? std::optional(address) : std::nullopt;
}

}  // namespace

bool Endpoint::loopback() const {
  constexpr int first_ipv4_byte = 12;
  const auto ip = ip_address(host);
  if (!ip) {
    return lower_case(host) == "localhost" || lower_case(host).ends_with(".localhost");
  }
  return IN6_IS_ADDR_LOOPBACK(&*ip) || (IN6_IS_ADDR_V4MAPPED(&*ip) && ip->s6_addr[first_ipv4_byte] == IN_LOOPBACKNET);
}

bool Endpoint::wildcard() const {
  const auto ip = ip_address(host);
  return host == "0.0.0.0" || (ip && IN6_IS_ADDR_UNSPECIFIED(&*ip));
}

std::string Endpoint::address() const {
  const bool brackets = host.contains(':');
  return (brackets ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<Endpoint> Endpoint::parse(const std::string& text, bool secure, int default_port) {
  std::string_view rest = trimmed(text);
  Endpoint endpoint{.port = default_port, .secure = secure};
  if (take_prefix(rest, "https://")) {
    endpoint.secure = true;
  } else if (take_prefix(rest, "http://")) {
    endpoint.secure = false;
  } else if (rest.contains("://")) {
    return invalid(text, "the scheme is neither http nor https");
  }
  if (rest.ends_with('/')) {
    rest.remove_suffix(1);
  }
  if (rest.find_first_of("/?#@ \t\r\n") != std::string_view::npos) {
    return invalid(text, "there is more than a host and a port");
  }
  std::string_view port;
  if (take_prefix(rest, "[")) {
    const auto end = rest.find(']');
    if (end == std::string_view::npos) {
      return invalid(text, "the bracket is not closed");
    }
    endpoint.host = rest.substr(0, end);
    port = rest.substr(end + 1);
    if (!port.empty() && !take_prefix(port, ":")) {
      return invalid(text, "there is no colon between the host and the port");
    }
  } else {
    const auto colon = rest.find(':');
    if (colon != rest.rfind(':')) {
      return invalid(text, "an IPv6 address needs brackets");
    }
    endpoint.host = rest.substr(0, colon);
    port = colon == std::string_view::npos ? std::string_view() : rest.substr(colon + 1);
    if (colon != std::string_view::npos && port.empty()) {
      return invalid(text, "the port is empty");
    }
  }
  if (endpoint.host.empty()) {
    return invalid(text, "the host is empty");
  }
  if (!port.empty()) {
    const auto* end = port.data() + port.size();
    const auto parsed = std::from_chars(port.data(), port.data() + port.size(), endpoint.port);
    if (parsed.ec != std::errc() || parsed.ptr != end || endpoint.port < 1 || endpoint.port > max_port) {
      return invalid(text, "the port is not a number from 1 to 65535");
    }
  }
  return endpoint;
}

}  // namespace concordkv::detail
