#include "error_name.hpp"

#include <array>

namespace concordkv::detail {

namespace {

struct NamedText {
  std::string_view begin;
  std::string_view name;
};

constexpr std::array named_texts{
    NamedText{"etcdserver: no leader", "NO_LEADER"},
    NamedText{"etcdserver: rpc not supported for learner", "NOT_SUPPORTED_FOR_LEARNER"},
    NamedText{"etcdserver: unhealthy cluster", "UNHEALTHY"},
    NamedText{"etcdserver: too many requests", "TOO_MANY_REQUESTS"},
    NamedText{"etcdserver: too many operations", "TOO_MANY_OPERATIONS"},
    NamedText{"etcdserver: request is too large", "REQUEST_TOO_LARGE"},
    NamedText{"etcdserver: duplicate key", "DUPLICATE_KEY"},
    NamedText{"etcdserver: key is not provided", "KEY_EMPTY"},
    NamedText{"etcdserver: key not found", "KEY_NOT_FOUND"},
    NamedText{"etcdserver: mvcc: database space exceeded", "NO_SPACE"},
    NamedText{"etcdserver: mvcc: required revision has been compacted", "COMPACTED"},
    NamedText{"etcdserver: mvcc: required revision is a future revision", "FUTURE_REVISION"},
    NamedText{"etcdserver: requested lease not found", "LEASE_NOT_FOUND"},
    NamedText{"etcdserver: lease already exists", "LEASE_EXISTS"},
    NamedText{"etcdserver: permission denied", "PERMISSION_DENIED"},
    NamedText{"etcdserver: authentication failed", "LOGIN_FAILED"},
    NamedText{"etcdserver: authentication is not enabled", "AUTH_NOT_ENABLED"},
    NamedText{"etcdserver: invalid auth token", "INVALID_AUTH_TOKEN"},
    NamedText{"etcdserver: revision of auth store is old", "AUTH_REVISION_OLD"},
    NamedText{"etcdserver: user name is empty", "USER_EMPTY"},
    NamedText{"concordkv: this member is a witness", "NOT_SUPPORTED_FOR_WITNESS"},
    NamedText{"concordkv: this member has no replica", "NO_REPLICA_HERE"},
    NamedText{"concordkv: not the primary", "NOT_PRIMARY"},
    NamedText{"concordkv: there is no keyspace of this name", "KEYSPACE_NOT_FOUND"},
    NamedText{"concordkv: the keyspace is being dropped", "KEYSPACE_CLOSING"},
    NamedText{"concordkv: a sharded keyspace", "KEYSPACE_IS_SHARDED"},
    NamedText{"concordkv: the member has no memory", "MEMORY_LIMIT"},
};

constexpr std::string_view keyspace_word = "keyspace ";

/// Removes the keyspace, and the status that precedes the reason for the end of a watch.
std::string_view bare_text(std::string_view text) {
  constexpr std::string_view description = " desc = ";
  if (const auto at = text.find(description); text.starts_with("rpc error: ") && at != std::string_view::npos) {
    text.remove_prefix(at + description.size());
  }
  if (const auto keyspace = keyspace_of_error(text); !keyspace.empty()) {
    text.remove_prefix(keyspace_word.size() + keyspace.size() + 2);
  }
  return text;
}

}  // namespace

std::string error_name(std::string_view trailer, std::string_view text) {
  if (!trailer.empty()) {
    return std::string(trailer);
  }
  text = bare_text(text);
  for (const auto& each : named_texts) {
    if (text.starts_with(each.begin)) {
      return std::string(each.name);
    }
  }
  return {};
}

std::string_view keyspace_of_error(std::string_view text) {
  if (!text.starts_with(keyspace_word)) {
    return {};
  }
  text.remove_prefix(keyspace_word.size());
  const auto end = text.find_first_of(": ");
  return end != std::string_view::npos && text.substr(end).starts_with(": ") ? text.substr(0, end) : std::string_view();
}

bool mentions_shard(std::string_view text) {
  constexpr std::string_view word = "shard ";
  for (auto at = text.find(word); at != std::string_view::npos; at = text.find(word, at + 1)) {
    if (text.find_first_of("0123456789", at) == at + word.size()) {
      return true;
    }
  }
  return false;
}

bool is_server_text(std::string_view text) {
  return text.starts_with("etcdserver: ") || text.starts_with("concordkv: ") || text.starts_with(keyspace_word);
}

}  // namespace concordkv::detail
