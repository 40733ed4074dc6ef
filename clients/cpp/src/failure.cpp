#include "failure.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace concordkv::detail {

namespace {

struct Advice {
  std::string_view sign;
  /// A shorter text for the cause; empty: as the sign's text.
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
    Advice{"Socket closed", "connection closed", "check that the server runs, and use https:// if it speaks TLS"},
};

/// Refusals of servers.
constexpr std::array refusals{
    Advice{"no leader", "", "check that most members run and reach each other"},
    Advice{"permission denied", "", "grant a role of the user access to these keys"},
    Advice{"invalid user ID or password", "", "check Options::user and Options::password"},
    Advice{"user name is empty", "", "set Options::user and Options::password"},
    Advice{"invalid auth token", "", "log in with a user, or renew Options::token"},
    Advice{"lease not found", "", "grant a new lease: this one has ended"},
    Advice{"database space exceeded", "", "delete keys, compact, defragment, and disarm the alarm"},
    Advice{"too many operations", "", "split the transaction"},
    Advice{"request is too large", "", "split the request, or raise --max-request-bytes of the servers"},
    Advice{"duplicate key", "", "change each key once in a transaction"},
    Advice{"too many requests", "", "repeat the call later"},
    Advice{"required revision has been compacted", "", "read a newer revision"},
    Advice{"future revision", "", "read a revision that exists"},
    Advice{"key is not provided", "", "use a key with at least one byte"},
};

template <std::size_t N>
const Advice* find(const std::array<Advice, N>& all, std::string_view text) {
  const auto* found = std::find_if(
      all.begin(), all.end(), [&](const Advice& advice) { return text.find(advice.sign) != std::string_view::npos; });
  return found == all.end() ? nullptr : found;
}

Error describe(ErrorKind kind, const std::string& call, const std::string& endpoint, const Status& status) {
  Error error{.kind = kind, .call = call, .endpoint = endpoint, .cause = status.text, .code = status.code};
  if (status.answered) {
    const auto* advice = find(refusals, status.text);
    error.next_step = advice == nullptr ? "correct the call, or see the log of the server" : advice->next_step;
    return error;
  }
  if (const auto* advice = find(connection_failures, status.text)) {
    error.cause = advice->cause;
    error.next_step = advice->next_step;
  } else if (status.code == Code::deadline_exceeded) {
    error.cause = "no answer in time";
    error.next_step = "check that the server is not overloaded, or allow more time";
  } else {
    error.next_step = "check that the server runs";
  }
  return error;
}

}  // namespace

bool says_no_leader(const Status& status) { return status.answered && status.text == "etcdserver: no leader"; }

bool says_wrong_member(const Status& status) {
  return status.code == Code::unimplemented ||
         (status.code == Code::failed_precondition && (status.text == "etcdserver: rpc not supported for learner" ||
                                                       status.text.starts_with("concordkv: this member is a witness")));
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
      return status.text == "etcdserver: too many requests" || status.text == "etcdserver: unhealthy cluster" ||
             status.text.starts_with("concordkv: validator ") ||
             (status.text.starts_with("keyspace ") && status.text.find(": concordkv: validator ") != std::string::npos);
    default:
      return true;
  }
}

Error rejected(const std::string& call, const Member& member, const Status& status) {
  const bool unserved = !status.answered || says_no_leader(status);
  Error error = describe(unserved ? ErrorKind::unreachable : ErrorKind::rejected, call, member.name(), status);
  if (status.code == Code::out_of_range && status.text.ends_with("required revision has been compacted")) {
    error.kind = ErrorKind::compacted;
  }
  return error;
}

Error outcome_unknown(const std::string& call, const Member& member, const Status& status) {
  Error error = describe(ErrorKind::outcome_unknown, call, member.name(), status);
  error.next_step = "the change may have been applied: read before you repeat it";
  return error;
}

Error overdue(const std::string& call, const Member& member, const Status& status) {
  return describe(ErrorKind::timeout, call, member.name(), status);
}

Error unreachable(const std::string& call, const std::vector<std::pair<const Member*, Status>>& failures) {
  Error all{.kind = ErrorKind::unreachable, .call = call};
  for (const auto& [member, status] : failures) {
    const Error one = describe(ErrorKind::unreachable, call, member->name(), status);
    all.code = one.code;
    all.endpoint += (all.endpoint.empty() ? "" : ", ") + one.endpoint;
    if (all.cause.empty()) {
      all.cause = one.cause;
      all.next_step = one.next_step;
    } else if (all.cause.find(one.cause) == std::string::npos) {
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
  text += next_step.empty() ? "" : "; " + next_step;
  return text;
}

}  // namespace concordkv
