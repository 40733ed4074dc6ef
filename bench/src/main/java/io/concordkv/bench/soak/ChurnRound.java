package io.concordkv.bench.soak;

import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.v1.CreateTenantRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.stream.StreamSupport;

/// Creates, uses and removes one of each kind of object, so that the live data stays constant.
record ChurnRound(SoakCluster cluster, ConcordClient root, int number) {
  private static final int BATCHES = 100;
  private static final int KEYS_PER_BATCH = 100;

  /// The write requests of a round.
  static final int WRITES = 2 * (BATCHES + 1);

  void run() throws IOException, InterruptedException {
    tenant("tenant-" + number);
    shards("sharded-" + number);
    root.auth().addUserWithoutPassword("user-" + number);
    root.auth().deleteUser("user-" + number);
    long revision = root.kv().put("expiring", "", Duration.ofSeconds(5)).getHeader().getRevision();
    root.kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
    moveLeader();
  }

  private void tenant(String name) throws IOException, InterruptedException {
    root.keyspaces()
        .createTenant(
            CreateTenantRequest.newBuilder().setName(name).setCertificateName(name).build());
    var _ = root.keyspaces().resetRoot(name, UUID.randomUUID().toString());
    try (var client = cluster.as(name)) {
      fill(client);
      requireKeys(client);
    }
    root.keyspaces().unbind(name, true);
    root.keyspaces().drop(name);
  }

  private void shards(String name) throws InterruptedException {
    var byTag = Partitioning.newBuilder().setInput(Partitioning.Input.TAG).build();
    var keyspace =
        root.keyspaces().createSharded(name, KeyspaceSettings.getDefaultInstance(), 2, byTag);
    try (var client = cluster.asRoot(name)) {
      fill(client);
      long shard = keyspace.getShards(0).getId();
      var _ = root.placement().split(shard);
      if (!root.placement().awaitSplit(shard)) {
        throw new IllegalStateException("the split of shard " + shard + " was cancelled");
      }
      requireKeys(client);
    }
    root.keyspaces().drop(name);
  }

  /// Writes all keys under a watch, and leaves a lease behind.
  private static void fill(ConcordClient client) throws InterruptedException {
    client.kv().put("leased", "", Duration.ofHours(1));
    try (var watcher = client.watch().prefix("key/")) {
      for (int i = 0; i < BATCHES; i++) {
        var batch = new KvBatch();
        for (int k = 0; k < KEYS_PER_BATCH; k++) {
          batch.put("key/{" + i + "}/" + k, "value");
        }
        client.kv().txn(batch);
        for (int events = 0; events < KEYS_PER_BATCH; ) {
          var response = watcher.poll(SoakCluster.PATIENCE);
          if (response == null) {
            throw new IllegalStateException("a watch has missed events");
          }
          events += response.getEventsCount();
        }
      }
    }
  }

  private static void requireKeys(ConcordClient client) {
    long found = StreamSupport.stream(client.kv().scanPrefix("key/").spliterator(), false).count();
    if (found != BATCHES * KEYS_PER_BATCH) {
      throw new IllegalStateException(
          "a keyspace has " + found + " of " + BATCHES * KEYS_PER_BATCH + " keys");
    }
  }

  private void moveLeader() {
    var endpoints = root.maintenance().endpoints();
    var states = endpoints.stream().map(root.maintenance()::status).toList();
    for (int i = 0; i < states.size(); i++) {
      if (states.get(i).getLeader() == states.get(i).getHeader().getMemberId()) {
        long next = states.get((i + 1) % states.size()).getHeader().getMemberId();
        root.maintenance().moveLeader(endpoints.get(i), next);
        return;
      }
    }
  }
}
