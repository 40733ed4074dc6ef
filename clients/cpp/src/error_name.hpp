#pragma once

#include <string>
#include <string_view>

/// The only part of the client that interprets the messages of servers.
namespace concordkv::detail {

/// Returns the name of an error of a member, such as `NO_LEADER`; empty: unknown.
/// @param trailer the value of `concord-error`; etcd sends none
[[nodiscard]] std::string error_name(std::string_view trailer, std::string_view text);
/// Returns the keyspace that the message of an error begins with; empty: none.
[[nodiscard]] std::string_view keyspace_of_error(std::string_view text);
/// Whether the message has the ID of a shard.
[[nodiscard]] bool mentions_shard(std::string_view text);
/// Whether the message has the form of those of servers. gRPC has other ones.
[[nodiscard]] bool is_server_text(std::string_view text);

}  // namespace concordkv::detail
