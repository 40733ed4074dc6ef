#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "concordkv/error.hpp"
#include "concordkv/key_value.hpp"

namespace concordkv::detail {

/// An atomic add to one key.
struct Addition {
  std::string key;
  std::int64_t delta = 0;
  Bounds bounds = {};

  /// Computes the new value as a member does, with the same errors.
  [[nodiscard]] Result<std::int64_t> sum(std::string_view value) const;
};

}  // namespace concordkv::detail
