package io.concordkv.sim.mutant;

/// The kinds of swarm tests that search for a mutant.
enum SwarmKind {
  /// Tests a cluster with each seed.
  CLUSTER("cluster", SeedRun.class, 1),
  /// Tests a cluster with keyspaces with each seed.
  KEYSPACES("keyspaces", KeyspacesSeedRun.class, 1),
  /// As `KEYSPACES`, with transactions over several of them.
  TRANSACTIONS("transactions", TransactionsSeedRun.class, 1),
  /// As `KEYSPACES`, with splits and leases in a sharded one.
  SPLITS("splits", SplitsSeedRun.class, 1),
  /// As `SPLITS`, with copies of writes that have idempotency keys.
  RESENDS("resends", ResendsSeedRun.class, 1),
  /// As `KEYSPACES`, with a sharded one that has a sequencer.
  ORDER("order", OrderSeedRun.class, 1),
  /// Tests a primary cluster and its standby with each seed.
  STANDBY("standby", StandbySeedRun.class, 1),

  /// Tests a migration from etcd with each seed.
  SHADOW("shadow", ShadowSeedRun.class, 1),

  /// As `KEYSPACES`, in several datacenters.
  SITES("sites", SitesSeedRun.class, 1),
  /// As `TRANSACTIONS`, with backups and restores.
  BACKUPS("backups", BackupsSeedRun.class, 1),
  /// Tests one engine with each seed. A seed takes a fiftieth of the time of a cluster seed, so
  /// there are more seeds.
  ENGINE("engine", EngineSeedRun.class, 10),
  /// Tests one embedded store with each seed.
  STORE("store", StoreSeedRun.class, 4);

  private final String word;
  private final Class<?> run;

  /// Number of seeds for each cluster seed.
  private final int more;

  SwarmKind(String word, Class<?> run, int more) {
    this.word = word;
    this.run = run;
    this.more = more;
  }

  String word() {
    return word;
  }

  /// Returns the name of the class that runs a seed in its method `apply`.
  String runs() {
    return run.getName();
  }

  /// Converts a range of cluster seeds to the range for this swarm.
  SeedRange of(SeedRange seeds) {
    return new SeedRange(more * (seeds.first() - 1) + 1, more * seeds.last(), seeds.seconds());
  }
}
