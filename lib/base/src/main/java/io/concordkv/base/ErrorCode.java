package io.concordkv.base;

/// All ways in which a request can fail, each with the message that etcd's clients expect. The
/// server derives the gRPC status from [Kind], and sends the name in a trailer: never change a
/// name. Members recognize a forwarded error by its message, so keep that of any such error, too.
///
/// The comment of a constant says what its message leaves out. The manual's list of errors has
/// both.
public enum ErrorCode {
  /// The request has no key. Give one; the key `\0` with the end `\0` means all keys.
  KEY_EMPTY(Kind.INVALID_ARGUMENT, "etcdserver: key is not provided"),
  /// A put with `ignore_value` or `ignore_lease` needs an existing key. Put it without them.
  KEY_NOT_FOUND(Kind.INVALID_ARGUMENT, "etcdserver: key not found"),
  /// A put has both a value and `ignore_value`. Leave one out.
  VALUE_PROVIDED(Kind.INVALID_ARGUMENT, "etcdserver: value is provided"),
  /// A put has both a lease and `ignore_lease`. Leave one out.
  LEASE_PROVIDED(Kind.INVALID_ARGUMENT, "etcdserver: lease is provided"),
  /// Split the transaction, or raise `--max-txn-ops`.
  TOO_MANY_OPERATIONS(Kind.INVALID_ARGUMENT, "etcdserver: too many operations in txn request"),
  /// One branch of a transaction changes a key twice. Keep only the last change.
  DUPLICATE_KEY(Kind.INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request"),
  /// Only etcd sends this error.
  INVALID_CLIENT_API_VERSION(Kind.INVALID_ARGUMENT, "etcdserver: invalid client api version"),
  /// The range has an unknown order or sort target. Use one that the API defines.
  INVALID_SORT_OPTION(Kind.INVALID_ARGUMENT, "etcdserver: invalid sort option"),
  /// Send less data in one request, or raise `--max-request-bytes` on all members.
  REQUEST_TOO_LARGE(Kind.INVALID_ARGUMENT, "etcdserver: request is too large"),
  /// The response does not fit in the member's memory. Paginate the read.
  ANSWER_TOO_LARGE(
      Kind.RESOURCE_EXHAUSTED,
      "concordkv: the answer is larger than this member can hold: read the range in parts, with a"
          + " limit"),
  /// The write was applied, but its response is too large to return. Do not retry the write.
  ANSWER_LEFT_OUT(
      Kind.UNKNOWN,
      "concordkv: the change is done, but its answer is larger than this member can hold: read the"
          + " range in parts, with a limit"),
  CHANGE_TOO_LARGE(
      Kind.RESOURCE_EXHAUSTED,
      "concordkv: the request compares or deletes more than the members can hold at once: split its"
          + " ranges"),
  /// A compaction has deleted this part of the history. Read the current state, and continue from
  /// its revision. In a sharded keyspace, take a snapshot, and continue from its cursor.
  COMPACTED(Kind.OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted"),
  /// The store has not reached this revision. Use a revision from a response of the same keyspace.
  FUTURE_REVISION(Kind.OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision"),
  /// The alarm `NOSPACE` is active. Delete keys and compact, or raise the quota. Then run `concord
  /// alarm disarm`.
  NO_SPACE(Kind.RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded"),
  /// The lease has expired or was revoked, and its keys are deleted. Grant a new one.
  LEASE_NOT_FOUND(Kind.NOT_FOUND, "etcdserver: requested lease not found"),
  /// A lease has this id. Send the id 0, so that the server chooses one.
  LEASE_EXISTS(Kind.FAILED_PRECONDITION, "etcdserver: lease already exists"),
  /// Grant the lease with a shorter time to live.
  LEASE_TTL_TOO_LARGE(Kind.OUT_OF_RANGE, "etcdserver: too large lease TTL"),
  /// The watch has ended. Start a new one after the last revision that arrived.
  WATCH_CANCELED(Kind.CANCELED, "etcdserver: watch canceled"),
  /// No member has this id. `concord member list` prints the ids.
  MEMBER_NOT_FOUND(Kind.NOT_FOUND, "etcdserver: member not found"),
  /// The cluster already has this member. Check `concord member list` before you add it again.
  MEMBER_EXISTS(Kind.FAILED_PRECONDITION, "etcdserver: member ID already exist"),
  /// Another member has this peer URL. Choose another URL, or remove that member first.
  PEER_URL_EXISTS(Kind.FAILED_PRECONDITION, "etcdserver: Peer URLs already exists"),
  /// Write each peer URL as `http://host:port` or `https://host:port`.
  BAD_MEMBER_URLS(Kind.INVALID_ARGUMENT, "etcdserver: given member URLs are invalid"),
  /// The change would leave too few started members for a quorum. Start or remove the members that
  /// never ran.
  NOT_ENOUGH_STARTED(
      Kind.UNKNOWN, "etcdserver: re-configuration failed due to not enough started members"),
  /// The member is already a voter.
  NOT_A_LEARNER(Kind.FAILED_PRECONDITION, "etcdserver: can only promote a learner member"),
  /// The learner is still catching up. Retry the promotion later.
  LEARNER_NOT_READY(
      Kind.FAILED_PRECONDITION,
      "etcdserver: can only promote a learner member which is in sync with leader"),
  /// Promote or remove a learner first, or raise `--max-learners`.
  TOO_MANY_LEARNERS(Kind.FAILED_PRECONDITION, "etcdserver: too many learner members in cluster"),
  /// Retry when that membership change is complete.
  MEMBERS_CHANGING(
      Kind.UNAVAILABLE, "concordkv: another change of the members is not complete yet"),
  /// The caller and the member belong to different clusters. Check the addresses and the data
  /// directories.
  CLUSTER_ID_MISMATCH(Kind.FAILED_PRECONDITION, "etcdserver: cluster ID mismatch"),
  /// The member is at a limit, and did not execute the request. The trailer `concord-limit` names
  /// the limit. Retry with backoff.
  TOO_MANY_REQUESTS(Kind.RESOURCE_EXHAUSTED, "etcdserver: too many requests"),
  /// The member has no leader, and did not execute the request. Try another member. If the error
  /// persists, run `concord doctor`.
  NO_LEADER(Kind.UNAVAILABLE, "etcdserver: no leader"),
  /// Only the leader serves this call. `concord status --cluster` shows its address.
  NOT_LEADER(Kind.FAILED_PRECONDITION, "etcdserver: not leader"),
  /// The leader changed during the request. Retry a read. A write may have been executed, so retry
  /// it only if it is idempotent or conditional.
  LEADER_CHANGED(Kind.UNAVAILABLE, "etcdserver: leader changed"),
  /// Only etcd sends this error.
  NOT_CAPABLE(Kind.FAILED_PRECONDITION, "etcdserver: not capable"),
  /// The member is shutting down. Try another one. A write may have been executed, so retry it only
  /// if it is idempotent or conditional.
  STOPPED(Kind.UNAVAILABLE, "etcdserver: server stopped"),
  /// A quorum did not respond in time. A write may have been executed, so retry it only if it is
  /// idempotent or conditional. If the error persists, run `concord doctor`.
  TIMEOUT(Kind.UNAVAILABLE, "etcdserver: request timed out"),
  /// As `TIMEOUT`; the leader probably failed.
  TIMEOUT_LEADER_FAILED(
      Kind.UNAVAILABLE, "etcdserver: request timed out, possibly due to previous leader failure"),
  /// As `TIMEOUT`; the member probably lost its connection to the others.
  TIMEOUT_CONNECTION_LOST(
      Kind.UNAVAILABLE, "etcdserver: request timed out, possibly due to connection lost"),
  /// The member is still loading its state, a membership change would endanger the quorum, or a
  /// write needs a shard that is down. Start the missing members, and repeat the call later.
  UNHEALTHY(Kind.UNAVAILABLE, "etcdserver: unhealthy cluster"),
  /// Files of the member were deleted or replaced while it ran, so it did not execute the write.
  /// Try another member, and run `concord doctor`.
  FILES_LOST(Kind.UNAVAILABLE, "concordkv: this member accepts no writes"),
  /// The disk of the member hangs, or its shard makes no progress. The message includes the cause.
  /// Try another member, and run `concord doctor`.
  MEMBER_STALLED(Kind.UNAVAILABLE, "concordkv: this member cannot complete writes"),
  /// The alarm `CORRUPT` is active: a member's data differs from the others'. Replace that member,
  /// and run `concord alarm disarm`.
  CORRUPT(Kind.DATA_LOSS, "etcdserver: corrupt cluster"),
  /// Finish that downgrade, or run `concord downgrade cancel`.
  DOWNGRADE_IN_PROCESS(
      Kind.FAILED_PRECONDITION, "etcdserver: cluster has a downgrade job in progress"),
  /// There is nothing to disarm. `concord alarm list` prints the alarms.
  ALARM_NOT_ACTIVE(Kind.FAILED_PRECONDITION, "concordkv: the alarm is not active"),
  /// The member is a learner, and did not execute the call. Try a voter.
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
      "concordkv: the member already has a snapshot of that name: choose another"
          + " name, or remove the directory"),
  SNAPSHOT_BASE(
      Kind.FAILED_PRECONDITION,
      "concordkv: the base is not a complete snapshot of this member: make a full one, without a"
          + " base"),
  SNAPSHOT_NO_SPACE(
      Kind.RESOURCE_EXHAUSTED,
      "concordkv: the member's disk has no room for the snapshot, and nothing is left of it: make"
          + " room, then save it again"),
  /// The message includes the cause. Correct it, and save again.
  SNAPSHOT_FAILED(Kind.FAILED_PRECONDITION, "concordkv: cannot save the snapshot"),
  /// The message includes the cause. Correct it, and repeat the command.
  BACKUP_FAILED(Kind.FAILED_PRECONDITION, "concordkv: the backup is not possible"),
  SCHEDULE_NOT_FOUND(
      Kind.NOT_FOUND,
      "concordkv: there is no schedule of this name; `concord backup status` lists them"),
  TOO_MANY_SCHEDULES(
      Kind.FAILED_PRECONDITION,
      "concordkv: a cluster has at most 4 schedules: end one with `concord backup unschedule`"),
  /// `concord backup verify` names the object. Restore another backup, and save a new one.
  BACKUP_DAMAGED(Kind.DATA_LOSS, "concordkv: an object of the backup is damaged or missing"),
  WITNESS_IS_NO_LEARNER(
      Kind.INVALID_ARGUMENT,
      "concordkv: a member is added as a learner or as a witness, not as both"),
  BAD_REPLACEMENT(
      Kind.INVALID_ARGUMENT,
      "concordkv: each member is replaced once, by a new member with peer URLs of its own or by a"
          + " learner that takes a voter's place"),
  /// Authentication needs the user `root`. Run `concord user add root` first.
  ROOT_USER_NOT_FOUND(Kind.FAILED_PRECONDITION, "etcdserver: root user does not exist"),
  /// Run `concord user grant-role root root` first.
  ROOT_ROLE_NOT_GRANTED(Kind.FAILED_PRECONDITION, "etcdserver: root user does not have root role"),
  /// Choose another name, or change this user.
  USER_EXISTS(Kind.FAILED_PRECONDITION, "etcdserver: user name already exists"),
  /// The call needs a login, or lacks the name of a user. Log in, as with `--user=NAME`.
  USER_EMPTY(Kind.INVALID_ARGUMENT, "etcdserver: user name is empty"),
  /// The keyspace has no such user. `concord user list` prints the names.
  USER_NOT_FOUND(Kind.FAILED_PRECONDITION, "etcdserver: user name not found"),
  /// Choose another name, or change this role.
  ROLE_EXISTS(Kind.FAILED_PRECONDITION, "etcdserver: role name already exists"),
  /// The keyspace has no such role. `concord role list` prints the names.
  ROLE_NOT_FOUND(Kind.FAILED_PRECONDITION, "etcdserver: role name not found"),
  /// Give the role a name.
  ROLE_EMPTY(Kind.INVALID_ARGUMENT, "etcdserver: role name is empty"),
  /// The user does not have this role. `concord user get NAME` prints its roles.
  ROLE_NOT_GRANTED(Kind.FAILED_PRECONDITION, "etcdserver: role is not granted to the user"),
  /// Check the name and the password. Each etcd keyspace has its own users.
  LOGIN_FAILED(
      Kind.INVALID_ARGUMENT, "etcdserver: authentication failed, invalid user ID or password"),
  /// The user has no password. Log in with its client certificate.
  LOGIN_WITHOUT_PASSWORD(
      Kind.UNKNOWN, "auth: authentication failed, password was given for no password user"),
  /// The request lacks the permission to grant. Give a type and a key.
  PERMISSION_NOT_GIVEN(Kind.INVALID_ARGUMENT, "etcdserver: permission not given"),
  /// No role of the user permits this call or all of its keys. Root can grant that with `concord
  /// role grant-permission`.
  PERMISSION_DENIED(Kind.PERMISSION_DENIED, "etcdserver: permission denied"),
  /// The role has no permission for exactly this range. `concord role get NAME` prints its ranges.
  PERMISSION_NOT_GRANTED(
      Kind.FAILED_PRECONDITION, "etcdserver: permission is not granted to the role"),
  /// Authentication is off. Connect without credentials, or run `concord auth enable`.
  AUTH_NOT_ENABLED(Kind.FAILED_PRECONDITION, "etcdserver: authentication is not enabled"),
  /// The token is unknown or has expired. Log in again.
  INVALID_AUTH_TOKEN(Kind.UNAUTHENTICATED, "etcdserver: invalid auth token"),
  /// The change is not permitted, such as a deletion of `root` while authentication is enabled.
  INVALID_AUTH_MANAGEMENT(Kind.INVALID_ARGUMENT, "etcdserver: invalid auth management"),
  /// A user or role has changed since the login. Log in again.
  AUTH_REVISION_OLD(Kind.INVALID_ARGUMENT, "etcdserver: revision of auth store is old"),
  /// The target cannot become leader. Choose a running voter that stores data.
  BAD_LEADER_TRANSFEREE(Kind.FAILED_PRECONDITION, "etcdserver: bad leader transferee"),
  /// The client canceled the request. A write may have been executed.
  CANCELED(Kind.CANCELED, "etcdserver: request canceled"),
  /// The client's deadline has passed. A write may have been executed, so retry it only if it is
  /// idempotent or conditional.
  DEADLINE_EXCEEDED(Kind.DEADLINE_EXCEEDED, "etcdserver: context deadline exceeded"),
  /// This release does not send this error.
  NOT_MY_SHARD(Kind.UNAVAILABLE, "concordkv: the key belongs to another shard"),
  /// `concord engine list` prints the names.
  UNKNOWN_ENGINE(Kind.INVALID_ARGUMENT, "concordkv: there is no such storage engine"),
  /// Correct the setting. For an engine, `concord engine show ENGINE` prints the ranges.
  BAD_SETTING(Kind.INVALID_ARGUMENT, "concordkv: a setting is unknown or out of its range"),
  BAD_TABLE(Kind.INVALID_ARGUMENT, "concordkv: the prepared tables cannot be ingested"),
  /// Upgrade all members.
  UNKNOWN_COMMAND(Kind.FAILED_PRECONDITION, "concordkv: the command needs a higher feature level"),
  KEYSPACE_NOT_FOUND(
      Kind.NOT_FOUND,
      "concordkv: there is no keyspace of this name; `concord keyspace list` prints the names"),
  /// Choose another name, or use this keyspace.
  KEYSPACE_EXISTS(Kind.FAILED_PRECONDITION, "concordkv: there is already a keyspace of this name"),
  BAD_KEYSPACE_NAME(
      Kind.INVALID_ARGUMENT,
      "concordkv: the name of a keyspace has 1 to 63 lower-case letters, digits and hyphens, and must not start or end with a hyphen"),
  KEYSPACE_HAS_COMMITS(
      Kind.UNAVAILABLE,
      "concordkv: the keyspace is closed, but not yet deleted: another keyspace has no quorum and"
          + " must still apply a common transaction. The deletion continues by itself. If that keyspace"
          + " is lost, drop it too"),
  /// Start its members. If they are lost, use `concord keyspace drop NAME --force`.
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
  /// Use another keyspace, or create this one again after the drop.
  KEYSPACE_CLOSING(Kind.FAILED_PRECONDITION, "concordkv: the keyspace is being dropped"),
  NO_REPLICA_HERE(
      Kind.UNAVAILABLE, "concordkv: this member has no replica of the keyspace: ask another one"),
  KEYSPACE_NEEDS_MEMBER(
      Kind.FAILED_PRECONDITION,
      "concordkv: keyspaces still need the member: their replicas move to other members now; repeat"
          + " the command, `concord node list` shows how many are left"),
  /// Start the missing members of these keyspaces first.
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
  /// The message names the shard. Start its members. A write to several shards may have been
  /// executed in the others.
  SHARD_UNAVAILABLE(Kind.UNAVAILABLE, "concordkv: the call needs a shard that does not respond"),
  /// The message usually has the reason. `concord shard list` shows a split that still runs.
  CANNOT_SPLIT(Kind.FAILED_PRECONDITION, "concordkv: the shard cannot be split"),
  /// Use an etcd keyspace for this call.
  KEYSPACE_IS_SHARDED(
      Kind.FAILED_PRECONDITION, "concordkv: a sharded keyspace does not support this call"),
  KEYSPACE_CLOSED(
      Kind.PERMISSION_DENIED,
      "concordkv: permission denied: the keyspace is closed until it has authentication of its own."
          + " The cluster's root can use it, and enable that with `concord keyspace alter NAME"
          + " --root-password`"),
  KEYSPACE_KEEPS_USERS(
      Kind.FAILED_PRECONDITION,
      "concordkv: a keyspace keeps its authentication while the default keyspace has one. Grant"
          + " its users the permissions that they need"),
  NO_SESSION(
      Kind.FAILED_PRECONDITION,
      "concordkv: only the token of a session can log out. To end a signed token early, change the"
          + " user's password"),
  KEYSPACE_CANNOT_OPEN(
      Kind.INVALID_ARGUMENT,
      "concordkv: the authentication of the default keyspace protects all keyspaces. Omit `closed`,"
          + " and give the keyspace users or a tenant certificate"),
  KEYSPACE_HAS_CLUSTER_USERS(
      Kind.FAILED_PRECONDITION,
      "concordkv: the default keyspace and sharded keyspaces have the users of the cluster: use"
          + " `concord auth` and `concord user` in the default keyspace"),
  PORT_OF_OTHER_KEYSPACE(
      Kind.PERMISSION_DENIED,
      "concordkv: permission denied: this port serves one keyspace only. Name no other keyspace, or"
          + " use another port"),
  CERTIFICATE_OF_OTHER_KEYSPACE(
      Kind.PERMISSION_DENIED,
      "concordkv: permission denied: the client certificate is bound to one keyspace. Name no other"
          + " keyspace, and send calls for the whole cluster with another certificate"),
  CERTIFICATE_BLOCKED(
      Kind.PERMISSION_DENIED,
      "concordkv: permission denied: the client certificate was unbound, or its keyspace was"
          + " dropped. The cluster's root can bind it with `concord tenant bind`"),
  /// The message names the cause and the next step.
  BINDING_REFUSED(Kind.FAILED_PRECONDITION, "concordkv: the change of the certificate is refused"),
  TENANTS_NEED_AUTH(
      Kind.FAILED_PRECONDITION,
      "concordkv: without authentication in default, any client could drop the keyspaces of"
          + " tenants. Unbind their certificates first: `concord tenant list` shows them"),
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
  /// Add or start a member first, or accept fewer copies with `--force`.
  DRAIN_LOSES_COPIES(
      Kind.FAILED_PRECONDITION,
      "concordkv: no connected member can take the replicas, so these keyspaces would lose a copy"),
  /// This cluster did not execute the request. Send it to the primary; `concord standby status`
  /// prints the role.
  NOT_PRIMARY(Kind.UNAVAILABLE, "concordkv: not the primary"),
  /// The message includes the reason. `concord backup status` shows an unfinished restore.
  RESTORE_REFUSED(Kind.FAILED_PRECONDITION, "concordkv: the restore is refused"),
  /// The message includes the reason. `concord standby status` prints the replication state.
  STANDBY_REFUSED(Kind.FAILED_PRECONDITION, "concordkv: the standby command is refused"),
  COPY_OUTDATED(Kind.ABORTED, "concordkv: the copy was ended, or another job continues it"),
  BAD_JOURNAL_CALL(Kind.INVALID_ARGUMENT, "concordkv: the data of the copy is invalid"),
  /// A shadow serves only serializable reads and watches, which lag behind etcd.
  KEYSPACE_IS_SHADOW(
      Kind.FAILED_PRECONDITION,
      "concordkv: the keyspace is a shadow of etcd: use etcd until `concord shadow switch`, or read"
          + " with --consistency=s"),
  SHADOW_LOADING(
      Kind.FAILED_PRECONDITION,
      "concordkv: the keyspace loads a snapshot of etcd: `concord shadow status` shows the"
          + " progress"),
  RETURNED_TO_ETCD(
      Kind.FAILED_PRECONDITION,
      "concordkv: the keyspace is closed for the return to etcd: `concord shadow status` shows"
          + " its address"),
  /// A restore or a promotion has closed the keyspace. It serves only serializable reads.
  COPY_OF_SHADOW(
      Kind.FAILED_PRECONDITION,
      "concordkv: the keyspace is a copy of a shadow, and its clients may still use etcd: if they do"
          + " not, run `concord shadow open`"),
  /// In a cluster with further keyspaces, `auth enable` needs all members. Start, reconnect or
  /// upgrade the named ones, or stop and remove them.
  AUTH_UNCONFIRMED(Kind.FAILED_PRECONDITION, "concordkv: authentication stays off"),
  SHADOW_NEEDS_EMPTY(
      Kind.FAILED_PRECONDITION,
      "concordkv: a shadow needs a keyspace without keys and leases: create one with `concord"
          + " keyspace create NAME`"),
  /// The message may include the reason.
  SHADOW_REFUSED(Kind.FAILED_PRECONDITION, "concordkv: the shadow command is refused"),
  /// The command had no effect. Read the state of the shadow again.
  SHADOW_CHANGED(
      Kind.FAILED_PRECONDITION,
      "concordkv: another follower or an operator has changed the shadow"),
  SHARD_MAP_CHANGED(
      Kind.UNAVAILABLE, "concordkv: the keyspaces changed in the meantime: try again"),
  BAD_SHARD_MAP(Kind.INVALID_ARGUMENT, "concordkv: the change of the shard map is impossible"),
  /// This feature requires all members to be running a release that supports it.
  MEMBERS_TOO_OLD(
      Kind.FAILED_PRECONDITION,
      "concordkv: a member is unreachable or runs an older release without this: start all members"
          + " with this release first"),
  /// A member has `--auto-finalize-upgrades=false`, so the cluster writes only data that the
  /// previous release can read.
  UPGRADE_NOT_FINALIZED(
      Kind.FAILED_PRECONDITION,
      "concordkv: this needs a newer data format, and the upgrade is not finalized: run `concord"
          + " upgrade finalize`, after which no rollback is possible"),
  KEYSPACE_WITHOUT_TRANSACTIONS(
      Kind.FAILED_PRECONDITION,
      "concordkv: the keyspace takes no part in transactions: allow it with `concord keyspace alter"
          + " NAME --transactions`"),
  /// The keys stayed locked until the timeout. `concord transaction list` shows the holders.
  LOCK_TIMEOUT(
      Kind.UNAVAILABLE,
      "concordkv: other transactions held the keys for the whole time, and nothing was written: try"
          + " again"),
  /// The wait for a lock timed out. Retry the transaction.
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
  /// The message includes the reason. Correct the call.
  BAD_SERIES(Kind.INVALID_ARGUMENT, "concordkv: invalid call for time series"),
  /// Delete this key, and write to a keyspace for series only with the calls for series.
  FOREIGN_SERIES_KEY(
      Kind.FAILED_PRECONDITION, "concordkv: a key of a time series was not written by an append"),
  /// The message names the shard that prevented the snapshot. The member has already retried.
  SNAPSHOT_UNAVAILABLE(Kind.ABORTED, "concordkv: cannot take a snapshot of all shards"),
  /// The cursor is from another range or keyspace, or from before the keyspace was restored or
  /// created again. Scan a new snapshot, and watch after its cursor.
  FOREIGN_SNAPSHOT(
      Kind.OUT_OF_RANGE,
      "concordkv: the cursor does not belong to the shards of this range: take a new snapshot"),
  READ_WITHOUT_SHARDS(
      Kind.INVALID_ARGUMENT,
      "concordkv: the version of a range over several shards needs the field `shards` of the read:"
          + " use a client of this release"),
  COMPARE_OVER_SHARDS(
      Kind.INVALID_ARGUMENT,
      "concordkv: a comparison over several shards can only require that no key of a range exists,"
          + " or that all keys are older: compare single keys"),
  /// The message includes the reason. Correct the declaration.
  BAD_DECLARATION(Kind.INVALID_ARGUMENT, "concordkv: the declaration is refused"),
  /// `concord index list` prints the indexes of a keyspace.
  INDEX_NOT_FOUND(Kind.NOT_FOUND, "concordkv: the index does not exist"),
  /// The index is being built, or has failed. `concord index describe NAME` prints its status.
  INDEX_NOT_READY(Kind.UNAVAILABLE, "concordkv: the index is not ready"),
  /// The message includes the reason. Correct the query.
  BAD_QUERY(Kind.INVALID_ARGUMENT, "concordkv: the query is refused"),
  TOO_MANY_INTENTS(
      Kind.RESOURCE_EXHAUSTED,
      "concordkv: the keyspace has 100,000 unfinished transactions, or 64 MiB of their writes,"
          + " which is the limit: try again later"),
  /// The message names the limit. Free memory of that kind, or give the members a larger heap.
  MEMORY_LIMIT(Kind.RESOURCE_EXHAUSTED, "concordkv: the member has no memory for this call"),
  /// A validator could not check the value, so nothing was written. The message includes its name
  /// and the reason. Check its plugin with `concord plugin list`.
  VALIDATOR_FAILED(Kind.UNAVAILABLE, "concordkv: validator"),
  /// A validator rejected the value. The message includes its name and the reason. Correct the
  /// value.
  VALUE_REFUSED(Kind.INVALID_ARGUMENT, "concordkv: validator"),
  /// The message names the key. Nothing was written. Put a number there, without a line end, or use
  /// another key.
  NOT_AN_INTEGER(
      Kind.FAILED_PRECONDITION,
      "concordkv: cannot add to a value that is not a decimal 64-bit integer"),
  /// The message names the key. Nothing was written. Add a smaller number, or reset the key.
  INTEGER_OVERFLOW(Kind.FAILED_PRECONDITION, "concordkv: the sum does not fit into 64 bits"),
  /// The message names the key and the bounds of the add. The trailers `concord-key-bin` and
  /// `concord-ttl` have the key and its remaining TTL. Nothing was written.
  OUT_OF_BOUNDS(Kind.FAILED_PRECONDITION, "concordkv: the sum would be out of bounds"),
  BAD_EXPIRY(
      Kind.INVALID_ARGUMENT, "concordkv: an add takes a positive TTL or a lease, but not both"),
  ADD_TO_VALIDATED_KEY(
      Kind.FAILED_PRECONDITION,
      "concordkv: a validator cannot check the sum of an add: read and put the key in a transaction"),
  /// The message includes the reason. Nothing was written.
  INVALID_IDEMPOTENCY_KEY(Kind.INVALID_ARGUMENT, "concordkv: the idempotency key is invalid"),
  /// A concurrent write can hold the key until it is rejected. You can then repeat this write with
  /// the same key.
  IDEMPOTENCY_KEY_REUSED(
      Kind.FAILED_PRECONDITION,
      "concordkv: another request has used this idempotency key, so nothing was written: use a new"
          + " key for each write"),
  /// This run of the transaction has written nothing. Treat it as a success, or read the data.
  ALREADY_COMMITTED(
      Kind.FAILED_PRECONDITION,
      "concordkv: a transaction with this idempotency key was committed before"),
  /// The resent write was not executed, but its first request may have been. Read the data.
  OUTCOME_FORGOTTEN(
      Kind.UNKNOWN, "concordkv: the cluster cannot tell whether the write was applied"),
  /// The message has the revision of the write. Do not repeat it with a new key.
  RESPONSE_LOST(Kind.UNKNOWN, "concordkv: the write was applied, but its response is lost"),
  /// This text follows that of the failed shard, whose status stays. If that shard would reject a
  /// repetition, too, the message says to correct its cause first.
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

  /// The category that determines this error's gRPC status code.
  public Kind kind() {
    return kind;
  }

  /// The message. Etcd's clients compare it byte for byte.
  public String message() {
    return message;
  }
}
