#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace concordkv {

/// PEM files for connections with TLS. New connections use renewed files, or the previous ones while these are
/// unusable.
struct Tls {
  /// Authorities that sign the certificates of the servers; empty: those of this machine.
  std::string ca_file = {};
  /// Certificate of this client and its key, if the servers ask for one.
  std::string cert_file = {};
  std::string key_file = {};
  /// Name in the certificate of the servers, if it differs from the host of the endpoint.
  std::string server_name = {};
};

/// A user of a keyspace, with the fields of `Options`.
struct User {
  std::string user = {};
  std::string password = {};
  std::function<std::string()> password_supplier = {};
};

struct Options {
  /// All members, as `host:port`, `http://host:port` or `https://host:port`.
  std::vector<std::string> endpoints = {};
  /// With this, endpoints without a scheme use TLS.
  std::optional<Tls> tls = {};
  /// Name and password of a user; empty: none.
  std::string user = {};
  std::string password = {};
  /// A signed token from elsewhere, instead of a password.
  std::string token = {};
  /// Time limit of a call with all its attempts.
  std::chrono::milliseconds call_timeout{5000};
  /// Time limit for a member to accept a connection and answer a check.
  std::chrono::milliseconds dial_timeout{5000};
  /// Number of connections to each member, 1 to 64. Several carry more calls of many threads.
  int connections = 1;
  /// The keyspace of all calls. If it is empty, the endpoints select it. Unless it is empty or `default`, a server
  /// without keyspaces, such as etcd, gets no call.
  std::string keyspace = {};
  /// The user for each other keyspace of `transact_across`.
  std::map<std::string, User> keyspace_users = {};
  /// Replaces `password`, and is called for each login, in a thread of its own. The login waits for it within its
  /// time limit. A function that takes longer runs on, even after the end of the client.
  std::function<std::string()> password_supplier = {};
  /// The period in which the client adds the client URLs of the members to its endpoints; 0: never.
  std::chrono::milliseconds follow_members{0};
  /// An HTTP proxy for all connections, as `http://host:port` or `http://user:password@host:port`, or `none`.
  /// Empty: the variable `CONCORD_PROXY`.
  std::string proxy = {};
};

}  // namespace concordkv
