#include "buckets.hpp"

#include <array>

#include "concordkv/key_value.hpp"

namespace concordkv::detail {

namespace {

constexpr auto crc32c_table = [] {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t byte = 0; byte < table.size(); byte++) {
    auto crc = byte;
    for (int bit = 0; bit < 8; bit++) {
      crc = (crc >> 1U) ^ ((crc & 1U) != 0 ? 0x82F63B78 : 0);
    }
    table[byte] = crc;
  }
  return table;
}();

struct KeyPart {
  std::size_t from;
  std::size_t to;
};

/// Returns the tag or the path of a key; nothing if it has no complete one.
std::optional<KeyPart> hashed_part(const v1::Partitioning& partitioning, std::string_view key) {
  constexpr auto none = std::string_view::npos;
  if (partitioning.input() == v1::Partitioning::TAG) {
    const auto open = key.find('{');
    const auto close = key.find('}', open);
    return close != none && close > open + 1 ? std::optional(KeyPart{open + 1, close}) : std::nullopt;
  }
  std::size_t slash = 0;
  for (std::uint32_t part = 0; part < partitioning.path_parts() && slash != none; part++) {
    slash = key.find('/', slash + 1);
  }
  return partitioning.input() == v1::Partitioning::PATH && slash != none ? std::optional(KeyPart{0, slash})
                                                                         : std::nullopt;
}

}  // namespace

std::optional<std::uint16_t> bucket_of(const v1::Partitioning& partitioning, std::string_view key,
                                       std::string_view end) {
  const auto part = hashed_part(partitioning, key);
  if (!end.empty() &&
      (!part || end == std::string(1, '\0') || end > KeyRange::prefix(key.substr(0, part->to + 1)).end())) {
    return std::nullopt;
  }
  std::uint32_t crc = ~0U;
  for (const char byte : part ? key.substr(part->from, part->to - part->from) : key) {
    crc = crc32c_table[(crc ^ static_cast<unsigned char>(byte)) & 0xFFU] ^ (crc >> 8U);
  }
  return static_cast<std::uint16_t>(~crc >> 16U);
}

std::optional<std::string> lock_name_advice(const v1::Partitioning& partitioning, std::string name) {
  if (hashed_part(partitioning, name + "/")) {
    return std::nullopt;
  }
  if (partitioning.input() == v1::Partitioning::PATH) {
    while (!hashed_part(partitioning, name + "/")) {
      name += "/lock";
    }
    return "use a name such as \"" + name + "\"";
  }
  std::erase_if(name, [](char each) { return each == '{' || each == '}'; });
  return "use a name such as \"{" + (name.empty() ? "lock" : name) + "}\"" +
         (partitioning.input() == v1::Partitioning::TAG ? "" : " in a keyspace with --by=hash:tag");
}

}  // namespace concordkv::detail
