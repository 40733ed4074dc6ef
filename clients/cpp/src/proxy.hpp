#pragma once

#include <optional>
#include <string>

#include "endpoint.hpp"

namespace concordkv::detail {

/// An HTTP proxy that the client asks with `CONNECT`.
struct Proxy {
  /// As `host:port`.
  std::string address = {};
  /// The value of the header `Proxy-Authorization`; empty: none.
  std::string authorization = {};

  /// Returns the proxy of the option, else that of the variable `CONCORD_PROXY`.
  static Result<std::optional<Proxy>> choose(const std::string& option);
};

}  // namespace concordkv::detail
