#include "addition.hpp"

#include <algorithm>
#include <charconv>
#include <limits>

#include "transport.hpp"

namespace concordkv::detail {

namespace {

using Limits = std::numeric_limits<std::int64_t>;

/// Returns nothing if the sum does not fit into 64 bits.
std::optional<std::int64_t> checked_sum(std::int64_t a, std::int64_t b) {
  return (b < 0 ? a < Limits::min() - b : a > Limits::max() - b) ? std::nullopt : std::optional(a + b);
}

/// Shortens a long key, and shows one with control characters in hexadecimal.
std::string printable_key(std::string_view key) {
  constexpr std::size_t named_bytes = 100;
  constexpr std::string_view digits = "0123456789abcdef";
  const auto start = key.substr(0, named_bytes);
  std::string text(start);
  if (std::ranges::any_of(start, [](unsigned char byte) { return byte < ' ' || byte == 0x7F; })) {
    text = "0x";
    for (const char each : start) {
      const auto byte = static_cast<unsigned char>(each);
      text += {digits[byte / 16U], digits[byte % 16U]};
    }
  }
  return key.size() > named_bytes ? text + "..." : text;
}

}  // namespace

Result<void> Addition::check() const {
  if (expiry.ttl && (expiry.ttl->count() <= 0 || expiry.lease != 0)) {
    return unexpected(Error{.call = "add",
                            .cause = expiry.lease != 0 ? "an add has a time to live or a lease, not both"
                                                       : "the time to live is not positive",
                            .next_step = "correct the AddOptions"});
  }
  return {};
}

std::optional<Addition> Addition::followed_by(const Addition& next) const {
  // After a delta of the opposite sign, only a bound can reveal that the first sum overflows.
  const auto shifted = [&](std::optional<std::int64_t> bound, std::int64_t none, bool hides_overflow) {
    return bound.value_or(none) != none || hides_overflow ? checked_sum(bound.value_or(none), next.delta) : none;
  };
  const auto total = checked_sum(delta, next.delta);
  const auto low = shifted(bounds.min, Limits::min(), delta < 0 && next.delta > 0);
  const auto high = shifted(bounds.max, Limits::max(), delta > 0 && next.delta < 0);
  if (!total || !low || !high) {
    return std::nullopt;
  }
  const auto min = std::max(*low, next.bounds.min.value_or(*low));
  const auto max = std::min(*high, next.bounds.max.value_or(*high));
  const Bounds both{min == Limits::min() ? std::nullopt : std::optional(min),
                    max == Limits::max() ? std::nullopt : std::optional(max)};
  return min <= max ? std::optional(Addition{key, *total, both, expiry}) : std::nullopt;
}

Result<std::int64_t> Addition::sum(std::string_view value) const {
  const auto refusal = [this](const char* name, const std::string& text, const std::string& details = "") {
    return unexpected(
        Error{.kind = ErrorKind::rejected,
              .call = "add",
              .cause = "concordkv: " + text + ": key " + printable_key(key) + details + ". Nothing was written",
              .code = Code::failed_precondition,
              .name = name,
              .key = std::string_view(name) == "OUT_OF_BOUNDS" ? key : std::string()});
  };
  const std::size_t max_length = value.starts_with('-') ? 20 : 19;
  std::int64_t old = 0;
  const auto [end, failure] = std::from_chars(value.data(), value.data() + value.size(), old);
  if (failure != std::errc() || end != value.data() + value.size() || value.size() > max_length) {
    return refusal("NOT_AN_INTEGER", "cannot add to a value that is not a decimal 64-bit integer");
  }
  if (!checked_sum(old, delta)) {
    return refusal("INTEGER_OVERFLOW", "the sum does not fit into 64 bits");
  }
  const auto result = old + delta;
  if (result < bounds.min.value_or(result) || result > bounds.max.value_or(result)) {
    return refusal("OUT_OF_BOUNDS", "the sum would be out of bounds",
                   ", delta " + std::to_string(delta) + (bounds.min ? ", min " + std::to_string(*bounds.min) : "") +
                       (bounds.max ? ", max " + std::to_string(*bounds.max) : ""));
  }
  return result;
}

}  // namespace concordkv::detail
