package io.concordkv.sim.cluster;

/// Kinds of faults and workloads that a seed may switch on.
public enum SwarmToggle {
  /// Frames are lost, duplicated, corrupted, delayed or reordered.
  FOUL_WEATHER,
  /// Network partitions: halves, bridges, rings of majorities, and single isolated nodes.
  PARTITIONS,
  /// Links are cut in one direction.
  ONE_WAY,
  /// Messages to one node, or votes, are delayed by about the duration of an election.
  LAGS,
  /// Messages of a single kind are lost.
  DEAF,
  /// Links hold frames back and release them all at once, have low bandwidth, or break within a
  /// frame.
  CLOGS,
  /// Processes are killed. Their writes stay in the page cache.
  KILLS,
  /// A node loses power and all unsynced writes.
  POWER_CUTS,
  /// All nodes, or most of them, lose power at once.
  BLACKOUTS(1),
  /// Nodes pause for a while and then resume.
  PAUSES,
  /// Nodes run slowly.
  SLOW_NODES,
  /// Clocks run at different rates, and the time of day jumps or stops.
  CLOCKS,
  /// Leadership is transferred on request.
  TRANSFERS,
  /// A leader is isolated while it accepts writes, and reconnects when its successor fails.
  COUPS,
  /// The disk of the leader stalls for a while, perhaps until a power cut.
  STALLS,
  /// A sync, read or write fails, which must end the node.
  BAD_DISKS,
  /// A disk is full for a while.
  FULL_DISKS(1),
  /// Data on the disk is corrupted, so reads differ from earlier writes.
  ROT(1),
  /// Members are added, promoted, replaced and removed. Never combined with faults that lose a
  /// member for good.
  MEMBERS(2),
  /// Fault sites inside the nodes take rare but valid code paths.
  BUGGIFY(3),
  /// Old revisions are compacted.
  COMPACTIONS,
  LEASES,
  SLOW_WATCHERS,
  /// Transactions write a second key, so that a revision has several events.
  TWINS,
  /// An operator saves snapshots of members and restores them into new clusters.
  SNAPSHOTS,
  /// A leader is isolated while its lease is valid. Its voters lose their lease promises, or are
  /// told to elect another leader.
  READ_LEASES,
  /// Keyspaces are created, moved and dropped. Only [#ALL_FAULTS] combines them with damaged data
  /// or with changes of members.
  KEYSPACES(1),
  /// Clients transfer amounts between accounts in several keyspaces. Only with keyspaces.
  TRANSACTIONS(3),
  /// Some of these clients lock the accounts first, in any order. Only with transactions.
  LOCKS(2),
  /// Users, roles and permissions change while users send requests.
  USERS(1),
  /// A small storage quota raises alarms, which an operator ends.
  QUOTA(1),
  /// The leader compacts automatically.
  RETENTION(1),
  /// The files of all nodes are encrypted.
  ENCRYPTION(1),
  /// Keyspaces are divided over several shards. Only with keyspaces.
  SHARDS(1),
  /// Keyspaces with one or two copies take part in transactions, lose their quorum, and are
  /// dropped. Only with transactions.
  DROPS(2),
  /// The shards of a keyspace with leases and transactions are split. Only with keyspaces, and only
  /// on request.
  SPLITS(0),
  /// The nodes are in three datacenters, or in two with a witness. Links between them are slow, and
  /// whole datacenters fail. No seed draws this toggle.
  SITES(0),
  /// Seeds with keyspaces keep [#ROT] and [#MEMBERS]. No seed draws this toggle, so recorded seeds
  /// keep their runs.
  ALL_FAULTS(0),
  /// A schedule saves the cluster to a failing target, and random times are restored.
  BACKUPS(0),
  /// The production transport chooses the connections from the start. Dials fail in one direction,
  /// and machines get new addresses. No seed draws this toggle.
  DIALS(0),
  /// Writes have idempotency keys, and their requests are lost, delayed and copied. No seed draws
  /// this toggle.
  RESENDS(0),
  /// A sharded keyspace has a sequencer. Only with keyspaces, without backups, and on request.
  ORDER(0);

  /// Number of seeds in four, on average, that have this toggle on.
  private final int quarters;

  SwarmToggle() {
    this(2);
  }

  SwarmToggle(int quarters) {
    this.quarters = quarters;
  }

  int quarters() {
    return quarters;
  }
}
