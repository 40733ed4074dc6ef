#include "failure.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "error_name.hpp"

namespace concordkv::detail {

namespace {

struct Advice {
  std::string_view sign;
  /// A shorter text for the cause. If it is empty, the text stays.
  std::string_view cause;
  std::string_view next_step;
};

/// Failures of connections, by a part of the text of gRPC. The first match counts.
constexpr std::array connection_failures{
    Advice{"CERTIFICATE_VERIFY_FAILED", "the certificate of the server has no trusted authority or another host name",
           "set Tls::ca_file to its authority, or Tls::server_name to its name"},
    Advice{"certificate verify failed", "the certificate of the server has no trusted authority or another host name",
           "set Tls::ca_file to its authority, or Tls::server_name to its name"},
    Advice{"Hostname Verification Check failed", "the certificate of the server has another host name",
           "connect to a name in the certificate, or set Tls::server_name"},
    Advice{"Peer name", "the certificate of the server has another host name",
           "connect to a name in the certificate, or set Tls::server_name"},
    Advice{"WRONG_VERSION_NUMBER", "the server does not speak TLS", "use http:// for this endpoint"},
    Advice{"wrong version number", "the server does not speak TLS", "use http:// for this endpoint"},
    Advice{"andshake failed", "the TLS handshake failed",
           "check that the server speaks TLS, and whether it needs Tls::cert_file and Tls::key_file"},
    Advice{"Connection refused", "connection refused", "check that the server runs and listens at this address"},
    Advice{"DNS resolution failed", "unknown host", "check the name of the host"},
    Advice{"No route to host", "no route to host", "check the network between the machines"},
    Advice{"Network is unreachable", "network is unreachable", "check the network between the machines"},
    Advice{"Connection reset", "connection reset", "check that the server runs, and use https:// if it speaks TLS"},
    Advice{"no free stream", "the connection has no free stream",
           "send fewer calls at once, or raise Options::connections, --max-concurrent-streams or the proxy's limit"},
    Advice{"has no keyspaces", "", "check Options::endpoints and Options::keyspace"},
    Advice{"Endpoint read failed", "connection closed",
           "check that the server runs, and use https:// if it speaks TLS"},
    Advice{"Socket closed", "connection closed", "check that the server runs, and use https:// if it speaks TLS"},
};

struct Remedy {
  std::string_view name;
  std::string_view next_step;
};

/// Refusals of servers.
constexpr std::array remedies{
    Remedy{"NO_LEADER", "check that most members run and reach each other"},
    Remedy{"PERMISSION_DENIED", "grant a role of the user access to these keys"},
    Remedy{"LOGIN_FAILED", "check Options::user and Options::password"},
    Remedy{"USER_EMPTY", "set Options::user and Options::password"},
    Remedy{"INVALID_AUTH_TOKEN", "log in with a user, or renew Options::token"},
    Remedy{"LEASE_NOT_FOUND", "grant a new lease: this one has ended"},
    Remedy{"NO_SPACE", "delete keys, compact, defragment, and disarm the alarm"},
    Remedy{"TOO_MANY_OPERATIONS", "use fewer keys at once, or raise --max-txn-ops of the servers (default: 128)"},
    Remedy{"REQUEST_TOO_LARGE", "split the request, or raise --max-request-bytes of the servers"},
    Remedy{"DUPLICATE_KEY", "change each key once in a transaction"},
    Remedy{"TOO_MANY_REQUESTS", "repeat the call later"},
    Remedy{"COMPACTED", "start again at a newer revision, or with a new snapshot"},
    Remedy{"FOREIGN_SNAPSHOT", start_over},
    Remedy{"KEYSPACE_EXISTS", "use that keyspace, or another name"},
    Remedy{"KEYSPACE_IS_SHARDED",
           "across shards, use `snapshot` to scan and watch, `get_many` to read keys, and `transact` to change them"},
    Remedy{"FUTURE_REVISION", "read a revision that exists"},
    Remedy{"NOT_AN_INTEGER", "put a number there, or use another key"},
    Remedy{"INTEGER_OVERFLOW", "add a smaller number, or reset the key"},
    Remedy{"OUT_OF_BOUNDS", ""},
    Remedy{"IDEMPOTENCY_KEY_REUSED", ""},
    Remedy{"ALREADY_COMMITTED", ""},
    Remedy{"KEY_EMPTY", "use a key with at least one byte"},
};

Error describe(ErrorKind kind, const std::string& call, const Member& member, const Status& status) {
  Error error{.kind = kind,
              .call = call,
              .endpoint = member.name(),
              .cause = status.text,
              .code = status.code,
              .name = status.name,
              .limit = status.limit,
              .key = status.key,
              .ttl = status.ttl};
  if (status.answered) {
    const auto* remedy = std::ranges::find_if(remedies, [&](const Remedy& each) { return each.name == status.name; });
    error.next_step = remedy == remedies.end() ? "correct the call, or see the log of the server" : remedy->next_step;
    if (names_shard(error)) {
      error.next_step = "check that most members of this shard run";
    } else if (status.text.ends_with("(HTTP status 413)")) {
      error.next_step = "raise the proxy's limit, such as client_max_body_size of nginx";
    }
    return error;
  }
  const auto* advice =
      std::ranges::find_if(connection_failures, [&](const Advice& each) { return status.text.contains(each.sign); });
  if (advice != connection_failures.end()) {
    error.cause = advice->cause.empty() ? status.text : std::string(advice->cause);
    error.next_step = advice->next_step;
  } else if (status.code == Code::deadline_exceeded) {
    error.cause = "no response in time";
    error.next_step = "check that the server is not overloaded, or allow more time";
  } else {
    error.next_step = "check that the server runs";
  }
  // With TLS 1.3, a server rejects a client after the handshake. gRPC then drops the alert.
  if (member.endpoint().secure && error.next_step.contains("use https://")) {
    error.next_step = "check that the server runs, and accepts the certificate in Tls::cert_file";
  }
  if (!member.proxy().empty()) {
    error.cause += " (through the proxy " + member.proxy() + ")";
    error.next_step = "check the proxy, then " + error.next_step;
  }
  return error;
}

}  // namespace

bool is_one_of(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::find(names, name) != names.end();
}

bool says_no_leader(const Status& status) { return status.name == "NO_LEADER"; }

bool says_ask_another(const Status& status) {
  return is_one_of(status.name, {"NO_LEADER", "NO_REPLICA_HERE", "NOT_PRIMARY"});
}

bool says_wrong_member(const Status& status) {
  return status.code == Code::unimplemented ||
         is_one_of(status.name, {"NOT_SUPPORTED_FOR_LEARNER", "NOT_SUPPORTED_FOR_WITNESS"});
}

bool says_not_executed(const Status& status) {
  if (!status.answered) {
    return status.unsent;
  }
  switch (status.code) {
    case Code::cancelled:
    case Code::unknown:
    case Code::deadline_exceeded:
    case Code::internal:
    case Code::unavailable:
      return is_one_of(status.name, {"TOO_MANY_REQUESTS", "UNHEALTHY", "MEMBERS_CHANGING", "NOT_ENOUGH_STARTED",
                                     "VALIDATOR_FAILED"});
    default:
      // A full etcd applies a put that has passed its first check.
      return status.name != "PARTLY_DELETED" && (status.name != "NO_SPACE" || status.named);
  }
}

bool is_lasting(const Error& error) {
  if (error.kind != ErrorKind::rejected) {
    return error.kind == ErrorKind::compacted;
  }
  return error.code != Code::unavailable && error.code != Code::deadline_exceeded && error.code != Code::aborted &&
         !is_one_of(error.name, {"TOO_MANY_REQUESTS", "MEMORY_LIMIT"});
}

bool names_shard(const Error& error) {
  const bool outage =
      error.code == Code::unavailable || error.code == Code::aborted || error.code == Code::deadline_exceeded;
  return outage && mentions_shard(error.cause);
}

Error caused_by(Error last, const std::optional<Error>& shard_down) {
  if (!shard_down || names_shard(last) || is_lasting(last) || last.kind == ErrorKind::cancelled) {
    return last;
  }
  Error error = *shard_down;
  error.kind = last.kind == ErrorKind::unreachable ? error.kind : last.kind;
  error.next_step = last.may_be_applied() ? last.next_step : error.next_step;
  return error;
}

Error stopped(const std::string& call) {
  return {.kind = ErrorKind::cancelled, .call = call, .cause = "this program cancelled the call"};
}

Error rejected(const std::string& call, const Member& member, const Status& status) {
  const bool unserved = !status.answered || says_no_leader(status);
  Error error = describe(unserved ? ErrorKind::unreachable : ErrorKind::rejected, call, member, status);
  if (status.name == "COMPACTED") {
    error.kind = ErrorKind::compacted;
  } else if (status.code == Code::deadline_exceeded && names_shard(error)) {
    error.kind = ErrorKind::timeout;  // the member has ended the call just before its deadline
  }
  return error;
}

Error outcome_unknown(const std::string& call, const Member& member, const Status& status) {
  Error error = describe(ErrorKind::outcome_unknown, call, member, status);
  if (is_one_of(status.name, {"RESPONSE_LOST", "ANSWER_LEFT_OUT"})) {
    error.next_step = "do not repeat the write";
  } else if (status.name == "OUTCOME_FORGOTTEN") {
    error.next_step = read_the_data;
  } else {
    error.next_step = "the change may have been applied: retry with its idempotency key or a condition";
  }
  return error;
}

Error overdue(const std::string& call, const Member& member, const Status& status) {
  return describe(ErrorKind::timeout, call, member, status);
}

Error unreachable(const std::string& call, const std::vector<std::pair<const Member*, Status>>& failures) {
  Error all{.kind = ErrorKind::unreachable, .call = call};
  for (const auto& [member, status] : failures) {
    const Error one = describe(ErrorKind::unreachable, call, *member, status);
    all.code = one.code;
    all.endpoint += (all.endpoint.empty() ? "" : ", ") + one.endpoint;
    if (all.cause.empty()) {
      all.cause = one.cause;
      all.next_step = one.next_step;
    } else if (!all.cause.contains(one.cause)) {
      all.cause += "; " + member->name() + ": " + one.cause;
    }
  }
  return all;
}

}  // namespace concordkv::detail

namespace concordkv {

std::string Error::message() const {
  std::string text = call;
  text += endpoint.empty() ? "" : " at " + endpoint;
  text += ": " + cause;
  text += limit.empty() ? "" : " (" + limit + ")";
  text += idempotency_key.empty() ? "" : " (idempotency key " + idempotency_key + ")";
  text += next_step.empty() ? "" : "; " + next_step;
  return text;
}

}  // namespace concordkv
