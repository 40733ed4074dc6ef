package io.concordkv.cli.demo;

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.client.KvClient;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.Partitioning;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// Fills a new cluster with the keyspaces, keys, roles and users of the sample shop.
public final class SampleData {
  static final String ORDERS = "orders";
  static final String INVENTORY = "inventory";
  static final String SESSIONS = "sessions";

  /// Number of versions of each configuration.
  static final int VERSIONS = 6;

  static final int FULL_STOCK = 200;

  /// Time limit of a call. New members are slow on a small machine.
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private SampleData() {}

  /// @throws ClientException if the cluster refuses a call or does not respond
  public static void write(List<Endpoint> members) {
    var options = ClientOptions.of(members).withDialTimeout(PATIENCE).withCallTimeout(PATIENCE);
    try (var client = ConcordClient.open(options);
        var inventory = ConcordClient.open(options.withKeyspace(INVENTORY));
        var orders = ConcordClient.open(options.withKeyspace(ORDERS))) {
      client.keyspaces().create(ORDERS, settings(16));
      client.keyspaces().create(INVENTORY, settings(8));
      client
          .keyspaces()
          .createSharded(SESSIONS, settings(96), 6, Partitioning.getDefaultInstance());
      configuration(client.kv());
      SampleBranches.write(client);
      var now = Instant.now();
      SampleValues.SERVICES.forEach(each -> client.kv().txn(KubernetesObjects.of(each, now)));
      access(client);
      SampleSeries.write(client, options);
      var stock = new KvBatch();
      var sold = new KvBatch();
      for (int i = 0; i < SampleValues.PRODUCTS; i++) {
        stock.put(SampleValues.stockKey(i), Integer.toString(FULL_STOCK - i));
        sold.put(SampleValues.orderKey(i), SampleValues.order(i, 1 + i % 3));
      }
      inventory.kv().txn(stock);
      orders.kv().txn(sold);
      client.transact(tx -> {
        for (int i = 0; i < SampleValues.SESSIONS; i++) {
          tx.in(SESSIONS)
              .put(SampleValues.sessionKey(i), SampleValues.session(i % SampleValues.PRODUCTS));
        }
        return null;
      });
    }
  }

  private static KeyspaceSettings settings(long quotaMebibytes) {
    return KeyspaceSettings.newBuilder()
        .setTransactions(true)
        .setQuotaBytes(quotaMebibytes << 20)
        .build();
  }

  private static void configuration(KvClient kv) {
    for (int version = 0; version < VERSIONS; version++) {
      var batch = new KvBatch();
      for (var stage : SampleValues.STAGES) {
        for (var service : SampleValues.SERVICES) {
          batch.put(
              SampleValues.settingsKey(stage, service),
              SampleValues.settings(stage, service, version));
          batch.put(
              SampleValues.scalingKey(stage, service), SampleValues.scaling(service, version));
        }
      }
      for (var flag : SampleValues.FLAGS) {
        batch.put(SampleValues.flagKey(flag), SampleValues.flag(10 * version));
      }
      kv.txn(batch);
    }
  }

  /// Authentication stays off, so the console needs no login.
  private static void access(ConcordClient client) {
    role(client, "config-reader", Permission.Type.READ, "/config/");
    role(
        client,
        "config-writer",
        Permission.Type.READWRITE,
        "/config/staging/",
        "/config/features/");
    role(client, "discovery", Permission.Type.READWRITE, "/services/");
    role(client, "coordination", Permission.Type.READWRITE, "/locks/", "/elections/");
    role(client, "kubernetes", Permission.Type.READWRITE, "/registry/");
    user(client, "checkout", "config-reader", "discovery");
    user(client, "deployer", "config-reader", "config-writer");
    user(client, "kube-apiserver", "kubernetes");
    user(client, "scheduler", "config-reader", "coordination");
  }

  private static void role(
      ConcordClient client, String name, Permission.Type type, String... prefixes) {
    client.auth().addRole(name);
    for (var prefix : prefixes) {
      var keys = PrefixRange.of(prefix);
      client
          .auth()
          .grantPermission(
              name,
              Permission.newBuilder()
                  .setPermType(type)
                  .setKey(keys.key())
                  .setRangeEnd(keys.end())
                  .build());
    }
  }

  private static void user(ConcordClient client, String name, String... roles) {
    client.auth().addUserWithoutPassword(name);
    for (var role : roles) {
      client.auth().grantRole(name, role);
    }
  }
}
