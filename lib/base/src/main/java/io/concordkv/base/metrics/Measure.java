package io.concordkv.base.metrics;

/// An event that a node reports for its metrics, with `Env.measure`. Each has a value, and some
/// have a label.
public enum Measure {
  /// An applied put; its bytes.
  PUT,
  /// An applied deletion of a key or a range.
  DELETE,
  /// An executed transaction.
  TRANSACTION,
  /// A read of a key or a range in a transaction.
  NESTED_RANGE,
  /// A read of a key or a range; its nanoseconds. The label is whether it succeeded.
  RANGE,
  /// An applied change; its nanoseconds. The label is its kind.
  APPLIED,
  /// A change that the state refused; its nanoseconds. The label is its kind.
  REJECTED,
  /// A granted lease; its seconds to live.
  LEASE_GRANTED,
  LEASE_REVOKED,
  /// A lease that this leader has renewed.
  LEASE_RENEWED,
  /// A lease that this leader has revoked at its end.
  LEASE_EXPIRED,
  /// A response to a watch; the number of its events.
  WATCH_EVENTS,
  /// A linearizable read that waited long for a quorum.
  SLOW_READ_INDEX,
  /// A linearizable read that found no quorum.
  FAILED_READ_INDEX,
  /// A step of a compaction; the number of versions that it deleted.
  PURGED_VERSIONS,
  /// A step of a compaction; the nanoseconds for which it delayed other changes.
  PURGE_PAUSE,
  /// A compaction that has deleted all its versions; its nanoseconds.
  COMPACTED,
  /// A tick of Raft; 1 if it is late by more than a tick, else 0.
  TICK,
  /// The begin of a snapshot for another member. The label is its id, as for the next five.
  SNAPSHOT_SENDING,
  /// A snapshot that the member has installed; its nanoseconds.
  SNAPSHOT_SENT,
  SNAPSHOT_NOT_SENT,
  SNAPSHOT_RECEIVING,
  /// A snapshot that is complete and durable here; its nanoseconds.
  SNAPSHOT_RECEIVED,
  SNAPSHOT_NOT_RECEIVED,
  /// 1 when the state of a received snapshot begins to load, -1 when it is loaded.
  SNAPSHOT_LOADING,
  /// A step of this leader that moves a replica. The label is its kind.
  REPLICA_STEP,
  /// A record that a replica has appended to the log.
  LOG_RECORD,
  /// A batch of applied entries that a replica has written to its engine.
  ENGINE_WRITE
}
