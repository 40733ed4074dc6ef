package io.concordkv.node.cluster;

import java.util.regex.Pattern;

/// A keyspace: a set of keys that clients see as one store.
///
/// @param id never used again after the keyspace is dropped
/// @param name a DNS label, because a host name can select the keyspace
/// @param closing whether the keyspace is being dropped and accepts no new work
/// @param ranked whether it leaves the coordination of commits to keyspaces that had more copies at
///   their creation. It never changes
/// @param hadTransactions whether the setting `transactions` is off, and was on before
public record KeyspaceDescriptor(
    int id,
    String name,
    Kind kind,
    Partitioning partitioning,
    KeyspaceSettings settings,
    boolean closing,
    boolean ranked,
    boolean hadTransactions) {
  /// The keyspace of calls that select none. It exists without a row, and its shard is
  /// [ShardMap#DEFAULT_SHARD].
  public static final KeyspaceDescriptor DEFAULT =
      new KeyspaceDescriptor(
          1,
          "default",
          Kind.ETCD,
          Partitioning.WHOLE,
          KeyspaceSettings.DEFAULT,
          false,
          false,
          false);

  private static final Pattern NAME = Pattern.compile("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?");

  /// The API of a keyspace.
  public enum Kind {
    /// One shard with the complete etcd API.
    ETCD,
    /// Many shards, divided by hash or by range.
    SHARDED
  }

  /// How keys are divided between the shards.
  ///
  /// @param hash whether by hash; otherwise by range
  /// @param input the hashed part of a key
  /// @param pathParts the number of parts for [HashInput#PATH]
  /// @param placesKeys whether chosen idempotency keys are placed like the keys of data. False in
  ///   keyspaces from before format 14, whose stored results are elsewhere
  public record Partitioning(boolean hash, HashInput input, int pathParts, boolean placesKeys) {
    public static final Partitioning WHOLE = new Partitioning(false, HashInput.KEY, 0, false);

    /// A single shard that is a shadow. Such a keyspace hashes nothing, so the input of the hash is
    /// free to carry this mark.
    private static final Partitioning WHOLE_SHADOW =
        new Partitioning(false, HashInput.TAG, 0, false);

    /// Maximum number of hashed path parts.
    public static final int MAX_PATH_PARTS = 127;

    /// By the hash of `input`.
    ///
    /// @param pathParts 0, except for [HashInput#PATH]
    public static Partitioning hashed(HashInput input, int pathParts) {
      return new Partitioning(true, input, pathParts, false);
    }

    public Partitioning placingKeys() {
      return new Partitioning(hash, input, pathParts, true);
    }
  }

  /// The part of a key that is hashed.
  public enum HashInput {
    KEY,
    /// The text in braces.
    TAG,
    /// The first parts of a path.
    PATH
  }

  /// Whether `name` has 1 to 63 lower-case letters, digits and hyphens, and no hyphen at an end.
  public static boolean isValidName(String name) {
    return NAME.matcher(name).matches();
  }

  public KeyspaceDescriptor with(KeyspaceSettings changed) {
    boolean had = mayHaveCommits() && !changed.transactions();
    return new KeyspaceDescriptor(id, name, kind, partitioning, changed, closing, ranked, had);
  }

  /// Whether it can be part of an open commit over several keyspaces. Such a commit outlasts the
  /// setting.
  public boolean mayHaveCommits() {
    return settings.transactions() || hadTransactions;
  }

  /// Whether it is an unfinished copy, or was replaced by one. Its name then has a `~`, and it
  /// serves no call.
  public boolean isHidden() {
    return name.indexOf('~') >= 0;
  }

  /// Whether its row has fields that are stored by format 14 or later.
  boolean needsArchive() {
    return settings.hasRetention() || partitioning.placesKeys();
  }

  public boolean isSharded() {
    return kind == Kind.SHARDED;
  }

  /// Whether its users are others than those of the default keyspace.
  public boolean isTenant() {
    return !isSharded() && id != DEFAULT.id();
  }

  /// Whether its clients use etcd. The mark follows the state of its shard with a short delay.
  public boolean isShadow() {
    return !isSharded() && partitioning.equals(Partitioning.WHOLE_SHADOW);
  }

  /// This keyspace with or without the mark of [#isShadow]. It must not be sharded.
  public KeyspaceDescriptor withShadow(boolean shadow) {
    var marked = shadow ? Partitioning.WHOLE_SHADOW : Partitioning.WHOLE;
    return new KeyspaceDescriptor(
        id, name, kind, marked, settings, closing, ranked, hadTransactions);
  }

  /// This keyspace at the begin of its removal.
  public KeyspaceDescriptor close() {
    return new KeyspaceDescriptor(
        id, name, kind, partitioning, settings, true, ranked, hadTransactions);
  }

  /// This keyspace as a ranked one. Only for its creation.
  KeyspaceDescriptor rank() {
    return new KeyspaceDescriptor(
        id, name, kind, partitioning, settings, closing, true, hadTransactions);
  }
}
