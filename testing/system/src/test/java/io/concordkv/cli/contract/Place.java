package io.concordkv.cli.contract;

import io.concordkv.cli.cluster.TestCluster;

/// A kind of keyspace, and the way to it. Each has the users `root` and `ann`.
enum Place {
  DEFAULT("default", "", false),
  TENANT("tenant", "", true),
  SHARDED("sharded", "--shards=4 --by=hash:tag", false),

  /// A tenant that is called at a member without its replica.
  NO_REPLICA("remote", "--replicas=1", true);

  final String keyspace;

  /// The options of `keyspace create`, without those for users.
  final String layout;

  final boolean hasOwnUsers;

  Place(String keyspace, String layout, boolean hasOwnUsers) {
    this.keyspace = keyspace;
    this.layout = layout;
    this.hasOwnUsers = hasOwnUsers;
  }

  /// Returns the password of both users. It differs in tenants, so a login in the wrong keyspace
  /// fails.
  String password() {
    return hasOwnUsers ? "of-" + keyspace : TestCluster.PASSWORD;
  }

  /// Returns the option that gives a new keyspace its users.
  String protection() {
    return hasOwnUsers ? "--root-password=" + password() : "";
  }
}
