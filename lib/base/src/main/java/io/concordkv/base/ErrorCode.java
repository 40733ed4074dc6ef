package io.concordkv.base;

/// All ways in which a request can fail, each with the message that etcd's clients expect. The
/// server derives the gRPC status from [Kind], and sends the name in a trailer: never change a
/// name.
public enum ErrorCode {
  KEY_EMPTY(Kind.INVALID_ARGUMENT, "etcdserver: key is not provided"),
  KEY_NOT_FOUND(Kind.INVALID_ARGUMENT, "etcdserver: key not found"),
  VALUE_PROVIDED(Kind.INVALID_ARGUMENT, "etcdserver: value is provided"),
  LEASE_PROVIDED(Kind.INVALID_ARGUMENT, "etcdserver: lease is provided"),
  TOO_MANY_OPERATIONS(Kind.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
  DUPLICATE_KEY(Kind.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
  INVALID_CLIENT_API_VERSION(Kind.INVALID_ARGUMENT, "etcdserver: invalid client api version"),
  INVALID_SORT_OPTION(Kind.INVALID_ARGUMENT, "etcdserver: invalid sort option"),
  REQUEST_TOO_LARGE(Kind.INVALID_ARGUMENT, "etcdserver: request is too large"),
  ANSWER_TOO_LARGE(
      Kind.RESOURCE_EXHAUSTED,
      "concordkv: the answer is larger than this member can hold: read the range in parts, with a"
          + " limit"),
  ANSWER_LEFT_OUT(
      Kind.UNKNOWN,
      "concordkv: the change is done, but its answer is larger than this member can hold: read the"
          + " range in parts, with a limit"),
  CHANGE_TOO_LARGE(
      Kind.RESOURCE_EXHAUSTED,
      "concordkv: the request compares or deletes more than the members can hold at once: split its"
          + " ranges"),
  COMPACTED(Kind.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
  FUTURE_REVISION(Kind.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
  NO_SPACE(Kind.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
  LEASE_NOT_FOUND(Kind.NOT_FOUND, "etcdserver: requested lease not found"),
  LEASE_EXISTS(Kind.FAILED_PRECONDITION, "etcdserver: lease already exists"),
  LEASE_TTL_TOO_LARGE(Kind.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
  WATCH_CANCELED(Kind.CANCELED, "etcdserver: watch canceled"),
  MEMBER_NOT_FOUND(Kind.NOT_FOUND, "etcdserver: member not found"),
  MEMBER_EXISTS(Kind.FAILED_PRECONDITION, "etcdserver: member ID already exist"),
  PEER_URL_EXISTS(Kind.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists"),
  BAD_MEMBER_URLS(Kind.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"),
  NOT_ENOUGH_STARTED(
      Kind.UNKNOWN, "etcdserver: re-configuration failed due to not enough started members"),
  NOT_A_LEARNER(Kind.FAILED_PRECONDITION, "etcdserver: can only promote a learner member"),
  LEARNER_NOT_READY(
      Kind.FAILED_PRECONDITION,
      "etcdserver: can only promote a learner member which is in sync with leader"),
  TOO_MANY_LEARNERS(Kind.FAILED_PRECONDITION, "etcdserver: too many learner members in cluster"),
  MEMBERS_CHANGING(
      Kind.UNAVAILABLE, "concordkv: another change of the members is not complete yet"),
  CLUSTER_ID_MISMATCH(Kind.FAILED_PRECONDITION, "etcdserver: cluster ID mismatch"),
  TOO_MANY_REQUESTS(Kind.RESOURCE_EXHAUSTED, "etcdserver: too many requests"),
  NO_LEADER(Kind.UNAVAILABLE, "etcdserver: no leader"),
  NOT_LEADER(Kind.FAILED_PRECONDITION, "etcdserver: not leader"),
  LEADER_CHANGED(Kind.UNAVAILABLE, "etcdserver: leader changed"),
  NOT_CAPABLE(Kind.FAILED_PRECONDITION, "etcdserver: not capable"),
  STOPPED(Kind.UNAVAILABLE, "etcdserver: server stopped"),
  TIMEOUT(Kind.UNAVAILABLE, "etcdserver: request timed out"),
  TIMEOUT_LEADER_FAILED(
      Kind.UNAVAILABLE, "etcdserver: request timed out, possibly due to previous leader failure"),
  TIMEOUT_CONNECTION_LOST(
      Kind.UNAVAILABLE, "etcdserver: request timed out, possibly due to connection lost"),
  UNHEALTHY(Kind.UNAVAILABLE, "etcdserver: unhealthy cluster"),
  CORRUPT(Kind.DATA_LOSS, "etcdserver: corrupt cluster"),
  DOWNGRADE_IN_PROCESS(
      Kind.FAILED_PRECONDITION, "etcdserver: cluster has a downgrade job in progress"),
  ALARM_NOT_ACTIVE(Kind.FAILED_PRECONDITION, "concordkv: the alarm is not active"),
  NOT_SUPPORTED_FOR_LEARNER(Kind.FAILED_PRECONDITION, "etcdserver: rpc not supported for learner"),
  NOT_SUPPORTED_FOR_WITNESS(
      Kind.FAILED_PRECONDITION,
      "concordkv: this member is a witness and has no data: ask another one"),
  SNAPSHOT_NAME(
      Kind.INVALID_ARGUMENT,
      "concordkv: a snapshot's name has up to 100 letters, digits, '.', '_' and '-', and begins"
          + " with a letter or digit"),
  SNAPSHOT_EXISTS(
      Kind.FAILED_PRECONDITION,
      "concordkv: there is something of that name among the member's snapshots: choose another"
          + " name, or remove the directory"),
  SNAPSHOT_BASE(
      Kind.FAILED_PRECONDITION,
      "concordkv: the base is no complete snapshot of this member: make a full one, without a"
          + " base"),
  SNAPSHOT_NO_SPACE(
      Kind.RESOURCE_EXHAUSTED,
      "concordkv: the member's disk has no room for the snapshot, and nothing is left of it: make"
          + " room, then save it again"),
  SNAPSHOT_FAILED(
      Kind.FAILED_PRECONDITION,
      "concordkv: the snapshot cannot be written: correct the cause, then save it again"),
  BACKUP_FAILED(Kind.FAILED_PRECONDITION, "concordkv: the backup is not possible"),
  SCHEDULE_NOT_FOUND(
      Kind.NOT_FOUND,
      "concordkv: there is no schedule of this name; `concord backup status` lists them"),
  TOO_MANY_SCHEDULES(
      Kind.FAILED_PRECONDITION,
      "concordkv: a cluster has at most 4 schedules: end one with `concord backup unschedule`"),
  BACKUP_DAMAGED(Kind.DATA_LOSS, "concordkv: an object of the backup is damaged or missing"),
  WITNESS_IS_NO_LEARNER(
      Kind.INVALID_ARGUMENT,
      "concordkv: a member is added as a learner or as a witness, not as both"),
  BAD_REPLACEMENT(
      Kind.INVALID_ARGUMENT,
      "concordkv: each member is replaced once, by a new member with peer URLs of its own or by a"
          + " learner that takes a voter's place"),
  ROOT_USER_NOT_FOUND(Kind.FAILED_PRECONDITION, "etcdserver: root user does not exist"),
  ROOT_ROLE_NOT_GRANTED(Kind.FAILED_PRECONDITION, "etcdserver: root user does not have root role"),
  USER_EXISTS(Kind.FAILED_PRECONDITION, "etcdserver: user name already exists"),
  USER_EMPTY(Kind.INVALID_ARGUMENT, "etcdserver: user name is empty"),
  USER_NOT_FOUND(Kind.FAILED_PRECONDITION, "etcdserver: user name not found"),
  ROLE_EXISTS(Kind.FAILED_PRECONDITION, "etcdserver: role name already exists"),
  ROLE_NOT_FOUND(Kind.FAILED_PRECONDITION, "etcdserver: role name not found"),
  ROLE_EMPTY(Kind.INVALID_ARGUMENT, "etcdserver: role name is empty"),
  ROLE_NOT_GRANTED(Kind.FAILED_PRECONDITION, "etcdserver: role is not granted to the user"),
  LOGIN_FAILED(
      Kind.INVALID_ARGUMENT, "etcdserver: authentication failed, invalid user ID or password"),
  LOGIN_WITHOUT_PASSWORD(
      Kind.UNKNOWN, "auth: authentication failed, password was given for no password user"),
  PERMISSION_NOT_GIVEN(Kind.INVALID_ARGUMENT, "etcdserver: permission not given"),
  PERMISSION_DENIED(Kind.PERMISSION_DENIED, "etcdserver: permission denied"),
  PERMISSION_NOT_GRANTED(
      Kind.FAILED_PRECONDITION, "etcdserver: permission is not granted to the role"),
  AUTH_NOT_ENABLED(Kind.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
  INVALID_AUTH_TOKEN(Kind.UNAUTHENTICATED, "etcdserver: invalid auth token"),
  INVALID_AUTH_MANAGEMENT(Kind.INVALID_ARGUMENT, "etcdserver: invalid auth management"),
  AUTH_REVISION_OLD(Kind.INVALID_ARGUMENT, "etcdserver: revision of auth store is old"),
  BAD_LEADER_TRANSFEREE(Kind.FAILED_PRECONDITION, "etcdserver: bad leader transferee"),
  CANCELED(Kind.CANCELED, "etcdserver: request canceled"),
  DEADLINE_EXCEEDED(Kind.DEADLINE_EXCEEDED, "etcdserver: context deadline exceeded"),
  NOT_MY_SHARD(Kind.UNAVAILABLE, "concordkv: the key belongs to another shard"),
  UNKNOWN_ENGINE(Kind.INVALID_ARGUMENT, "concordkv: there is no such storage engine"),
  BAD_SETTING(Kind.INVALID_ARGUMENT, "concordkv: a setting is unknown or out of its range"),
  BAD_TABLE(Kind.INVALID_ARGUMENT, "concordkv: prepared tables cannot be taken in"),
  UNKNOWN_COMMAND(Kind.FAILED_PRECONDITION, "concordkv: the command needs a higher feature level"),
  KEYSPACE_NOT_FOUND(
      Kind.NOT_FOUND,
      "concordkv: there is no keyspace of this name; `concord keyspace list` prints the names"),
  KEYSPACE_EXISTS(Kind.FAILED_PRECONDITION, "concordkv: there is already a keyspace of this name"),
  BAD_KEYSPACE_NAME(
      Kind.INVALID_ARGUMENT,
      "concordkv: the name of a keyspace has 1 to 63 lower-case letters, digits and hyphens, and no"
          + " hyphen at its begin or end"),
  KEYSPACE_HAS_COMMITS(
      Kind.UNAVAILABLE,
      "concordkv: the keyspace is closed, but not yet deleted: another keyspace has no quorum and"
          + " must still apply a common transaction. The deletion continues by itself. If that keyspace"
          + " is lost, drop it too"),
  KEYSPACE_IN_DOUBT(
      Kind.FAILED_PRECONDITION,
      "concordkv: the keyspace is closed, but not yet deleted, because it has no quorum"),
  DEFAULT_KEYSPACE(
      Kind.FAILED_PRECONDITION, "concordkv: the default keyspace and its shard always exist"),
  TRANSACTION_LIMIT(
      Kind.INVALID_ARGUMENT, "concordkv: divide the transaction, because it exceeds a limit"),
  BAD_IDEMPOTENCY_KEY(
      Kind.INVALID_ARGUMENT,
      "concordkv: a commit needs an idempotency key: 16 random bytes, new for each commit"),
  KEYSPACE_CLOSING(Kind.FAILED_PRECONDITION, "concordkv: the keyspace is being dropped"),
  NO_REPLICA_HERE(
      Kind.UNAVAILABLE, "concordkv: this member has no replica of the keyspace: ask another one"),
  KEYSPACE_NEEDS_MEMBER(
      Kind.FAILED_PRECONDITION,
      "concordkv: keyspaces still need the member: their replicas move to other members now; repeat"
          + " the command, `concord node list` shows how many are left"),
  KEYSPACE_WITHOUT_QUORUM(
      Kind.FAILED_PRECONDITION,
      "concordkv: keyspaces have no quorum without the member, so their replicas cannot move"),
  SHARD_NOT_FOUND(
      Kind.NOT_FOUND, "concordkv: there is no such shard; `concord shard list` prints the ids"),
  SHARD_OF_OTHER_KEYSPACE(
      Kind.FAILED_PRECONDITION,
      "concordkv: the keyspace has no shard with the id in the header concord-shard: read its"
          + " shards again"),
  KEY_OF_OTHER_SHARD(
      Kind.FAILED_PRECONDITION,
      "concordkv: the shard in the header concord-shard does not have this key: read the shards of"
          + " the keyspace again"),
  SHARD_IS_SPLIT(
      Kind.FAILED_PRECONDITION,
      "concordkv: the shard is being split, and did not execute the call: send it again without the"
          + " header concord-shard"),
  CANNOT_SPLIT(Kind.FAILED_PRECONDITION, "concordkv: the shard cannot be split"),
  KEYSPACE_IS_SHARDED(
      Kind.FAILED_PRECONDITION, "concordkv: a sharded keyspace does not support this call"),
  KEYSPACE_CLOSED(
      Kind.PERMISSION_DENIED,
      "concordkv: permission denied: the keyspace is closed until it has authentication of its own."
          + " The cluster's root can use it, and enable that with `concord keyspace alter NAME"
          + " --root-password`"),
  KEYSPACE_KEEPS_USERS(
      Kind.FAILED_PRECONDITION,
      "concordkv: a closed keyspace keeps its authentication. The cluster's root can open it with"
          + " `concord keyspace alter NAME --closed=false`"),
  KEYSPACE_HAS_CLUSTER_USERS(
      Kind.FAILED_PRECONDITION,
      "concordkv: the default keyspace and sharded keyspaces have the users of the cluster: use"
          + " `concord auth` and `concord user` in the default keyspace"),
  PORT_OF_OTHER_KEYSPACE(
      Kind.PERMISSION_DENIED,
      "concordkv: permission denied: this port serves one keyspace only. Name no other keyspace, or"
          + " use another port"),
  TENANT_NEEDS_CLUSTER_ROOT(
      Kind.FAILED_PRECONDITION,
      "concordkv: only the cluster's root may copy or replace this keyspace"),
  NO_CLUSTER_ROOT(
      Kind.FAILED_PRECONDITION,
      "concordkv: only the cluster's root may reset the root of a keyspace: enable authentication in"
          + " the default keyspace first"),
  KEYSPACE_NOT_SHARDED(
      Kind.FAILED_PRECONDITION,
      "concordkv: the keyspace is not sharded: use the call of etcd, such as `concord"
          + " --keyspace=NAME compact REVISION`"),
  BAD_SHARD_COUNT(Kind.INVALID_ARGUMENT, "concordkv: a sharded keyspace has 1 to 1,024 shards"),
  BAD_MOVE(
      Kind.FAILED_PRECONDITION,
      "concordkv: the shard has no replica on the member to move from, or already has one on the"
          + " member to move to; `concord shard list` prints the members"),
  MEMBER_DRAINING(
      Kind.FAILED_PRECONDITION,
      "concordkv: the member is being drained: choose another one, or let it have replicas again"
          + " with `concord node accept ID`"),
  DRAIN_LOSES_COPIES(
      Kind.FAILED_PRECONDITION,
      "concordkv: no connected member can take the replicas, so these keyspaces would lose a copy"),
  NOT_PRIMARY(Kind.UNAVAILABLE, "concordkv: not the primary"),
  RESTORE_REFUSED(Kind.FAILED_PRECONDITION, "concordkv: the restore is refused"),
  STANDBY_REFUSED(Kind.FAILED_PRECONDITION, "concordkv: the standby command is refused"),
  COPY_OUTDATED(Kind.ABORTED, "concordkv: the copy was ended, or another job continues it"),
  BAD_JOURNAL_CALL(Kind.INVALID_ARGUMENT, "concordkv: the data of the copy is invalid"),
  SHARD_MAP_CHANGED(
      Kind.UNAVAILABLE, "concordkv: the keyspaces changed in the meantime: try again"),
  BAD_SHARD_MAP(Kind.INVALID_ARGUMENT, "concordkv: the change of the shard map is impossible"),
  MEMBERS_TOO_OLD(
      Kind.FAILED_PRECONDITION,
      "concordkv: a member is unreachable or runs an older release without this: start all members"
          + " with this release first"),
  KEYSPACE_WITHOUT_TRANSACTIONS(
      Kind.FAILED_PRECONDITION,
      "concordkv: the keyspace takes no part in transactions: allow it with `concord keyspace alter"
          + " NAME --transactions`"),
  LOCK_TIMEOUT(
      Kind.UNAVAILABLE,
      "concordkv: other transactions held the keys for the whole time, and nothing was written: try"
          + " again"),
  LOCK_HELD(
      Kind.ABORTED,
      "concordkv: another transaction held a lock for the whole time, so try again later"),
  DEADLOCK(
      Kind.ABORTED, "concordkv: the transaction was ended because of a deadlock, so run it again"),
  TRANSACTION_TOO_LARGE(
      Kind.INVALID_ARGUMENT,
      "concordkv: a transaction may have 1,024 conditions and writes in each keyspace: divide it"),
  TRANSACTION_RANGE_TOO_LARGE(
      Kind.INVALID_ARGUMENT,
      "concordkv: the ranges of a transaction may have 10,000 keys in each keyspace: divide them"),
  BAD_SERIES(Kind.INVALID_ARGUMENT, "concordkv: invalid call for time series"),
  FOREIGN_SERIES_KEY(
      Kind.FAILED_PRECONDITION, "concordkv: a key of a time series was not written by an append"),
  READ_WITHOUT_SHARDS(
      Kind.INVALID_ARGUMENT,
      "concordkv: the version of a range over several shards needs the field `shards` of the read:"
          + " use a client of this release"),
  COMPARE_OVER_SHARDS(
      Kind.INVALID_ARGUMENT,
      "concordkv: a comparison over several shards can only require that no key of a range exists,"
          + " or that all keys are older: compare single keys"),
  BAD_DECLARATION(Kind.INVALID_ARGUMENT, "concordkv: the declaration is refused"),
  INDEX_NOT_FOUND(Kind.NOT_FOUND, "concordkv: the index does not exist"),
  INDEX_NOT_READY(Kind.UNAVAILABLE, "concordkv: the index is not ready"),
  BAD_QUERY(Kind.INVALID_ARGUMENT, "concordkv: the query is refused"),
  TOO_MANY_INTENTS(
      Kind.RESOURCE_EXHAUSTED,
      "concordkv: the keyspace has 100,000 unfinished transactions, or 64 MiB of their writes,"
          + " which is the limit: try again later"),
  MEMORY_LIMIT(Kind.RESOURCE_EXHAUSTED, "concordkv: the member has no memory for this call"),
  /// The name of the validator and the reason follow this text, also that of the next code.
  VALIDATOR_FAILED(Kind.UNAVAILABLE, "concordkv: validator"),
  VALUE_REFUSED(Kind.INVALID_ARGUMENT, "concordkv: validator"),
  /// This text follows that of the failed shard, whose status stays.
  PARTLY_DELETED(
      Kind.UNAVAILABLE,
      " (some shards of the keyspace may have deleted their keys: repeat the call)");

  /// The category that determines the gRPC status, with gRPC's names.
  public enum Kind {
    CANCELED,
    INVALID_ARGUMENT,
    DEADLINE_EXCEEDED,
    NOT_FOUND,
    RESOURCE_EXHAUSTED,
    FAILED_PRECONDITION,
    OUT_OF_RANGE,
    UNAVAILABLE,
    DATA_LOSS,
    PERMISSION_DENIED,
    UNAUTHENTICATED,
    ABORTED,
    /// Errors for which etcd has no status.
    UNKNOWN
  }

  private final Kind kind;
  private final String message;

  ErrorCode(Kind kind, String message) {
    this.kind = kind;
    this.message = message;
  }

  public Kind kind() {
    return kind;
  }

  /// The message. Etcd's clients compare it byte for byte.
  public String message() {
    return message;
  }
}
