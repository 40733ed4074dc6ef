package io.concordkv.edge.wire;

/// The etcd versions that the server reports. Clients choose features by them.
public final class ApiLevel {
  /// The server version in `Status` and `/version`.
  public static final String SERVER = "3.7.1";

  /// The API version that all members support.
  public static final String CLUSTER = "3.7.0";

  /// [#CLUSTER] without the patch number.
  public static final String CLUSTER_MINOR = "3.7";

  /// The only version to which a cluster of this level can be downgraded.
  public static final String DOWNGRADE_TARGET = "3.6.0";

  /// The storage version.
  public static final String STORAGE = "3.7.0";

  /// The response to `GET /version`, on the ports for clients and for peers.
  public static final String JSON =
      "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
          .formatted(SERVER, CLUSTER, STORAGE);

  private ApiLevel() {}
}
