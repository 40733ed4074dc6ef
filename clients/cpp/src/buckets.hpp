#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "concord/keyspaces.pb.h"

/// The buckets of keys in a sharded keyspace, as docs/formats/routing.md defines them.
namespace concordkv::detail {

/// Returns the bucket of a key or a range; nothing if the keys of the range can have different ones.
[[nodiscard]] std::optional<std::uint16_t> bucket_of(const v1::Partitioning& partitioning, std::string_view key,
                                                     std::string_view end);

/// Suggests another name unless all keys under `name/` share a bucket, which no split divides.
[[nodiscard]] std::optional<std::string> lock_name_advice(const v1::Partitioning& partitioning, std::string name);

}  // namespace concordkv::detail
