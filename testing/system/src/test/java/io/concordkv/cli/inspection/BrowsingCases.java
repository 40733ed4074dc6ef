package io.concordkv.cli.inspection;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.v1.KeyHistoryRequest;
import io.concordkv.proto.v1.ListKeysRequest;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// `ListKeys` and `KeyHistory` in keyspaces on other members, with users, and with shards.
interface BrowsingCases extends InspectedCluster {
  private static ListKeysRequest.Builder folder(String prefix) {
    return ListKeysRequest.newBuilder()
        .setPrefix(copyFromUtf8(prefix))
        .setSeparator(copyFromUtf8("/"));
  }

  private static List<String> rows(ConcordClient client, ListKeysRequest.Builder request) {
    return client.inspection().listKeys(request.build()).getRowsList().stream()
        .map(row -> row.getName().toStringUtf8() + " " + row.getKeyCount())
        .toList();
  }

  private static List<String> versions(ConcordClient client, String key) {
    var request = KeyHistoryRequest.newBuilder().setKey(copyFromUtf8(key)).build();
    return client.inspection().keyHistory(request).getVersionsList().stream()
        .map(version -> version.getDeleted() ? "deleted" : version.getValue().toStringUtf8())
        .toList();
  }

  @Test
  default void each_member_lists_only_the_keys_that_the_user_may_read() {
    assertThat(concord("keyspace", "create", "browsed", "--replicas=1").exit()).isZero();
    try (var owner = clientAt(0, "browsed")) {
      List.of("a/1", "a/b/2", "a/b/3", "b/secret").forEach(key -> owner.kv().put(key, "old"));
      owner.kv().delete("a/1");
      owner.kv().put("a/1", "new");
      assertThat(rows(owner, folder(""))).containsExactly("a/ 3", "b/ 1");
      assertThat(rows(owner, folder("a/").setRevision(3))).containsExactly("a/1 0", "a/b/ 1");
      var auth = owner.auth();
      for (var name : List.of("root", "ann")) {
        auth.addUser(name, "secret");
        auth.addRole(name);
        auth.grantRole(name, name);
      }
      var own = Permission.newBuilder().setKey(copyFromUtf8("a/")).setRangeEnd(copyFromUtf8("a0"));
      auth.grantPermission("ann", own.build());
      auth.enable();

      for (int member = 0; member < 3; member++) {
        var options = ClientOptions.of(running().endpoint(member).text());
        try (var ann =
            ConcordClient.open(
                options
                    .withKeyspace("browsed")
                    .withCallTimeout(TestCluster.READY)
                    .withUser("ann", "secret"))) {
          assertThat(rows(ann, folder("a/"))).containsExactly("a/1 0", "a/b/ 2");
          assertThat(rows(ann, folder("").setKey(own.getKey()).setRangeEnd(own.getRangeEnd())))
              .containsExactly("a/ 3");
          assertThat(versions(ann, "a/1")).containsExactly("new", "deleted", "old");
          assertThatThrownBy(() -> rows(ann, folder(""))).hasMessageContaining("permission denied");
          assertThatThrownBy(() -> versions(ann, "b/secret"))
              .hasMessageContaining("permission denied");
        }
      }
      assertThatThrownBy(() -> rows(owner, folder("a/")))
          .hasMessageContaining("user name is empty");
    } finally {
      client().keyspaces().drop("browsed");
    }
  }

  @Test
  default void a_listing_merges_the_folders_and_keys_of_all_shards() {
    assertThat(concord("keyspace", "create", "merged", "--shards=3", "--replicas=1").exit())
        .isZero();
    try (var client = clientAt(2, "merged")) {
      IntStream.range(100, 400)
          .mapToObj(i -> i % 10 == 0 ? "folder/" + i : "key" + i)
          .map(key -> PutRequest.newBuilder().setKey(copyFromUtf8(key)).build())
          .map(client.kv()::putAsync)
          .toList()
          .forEach(put -> put.join());
      client.kv().put("key101", "new");

      assertThat(rows(client, folder("").setLimit(2))).containsExactly("folder/ 30", "key101 0");
      assertThat(rows(client, folder("").setOffset(269))).containsExactly("key398 0", "key399 0");
      var totals = client.inspection().listKeys(folder("").build());
      assertThat(List.of(totals.getRowCount(), totals.getFolderCount(), totals.getKeyCount()))
          .containsExactly(271L, 1L, 300L);
      assertThat(versions(client, "key101")).containsExactly("new", "");
      assertThatThrownBy(() -> rows(client, folder("").setRevision(2)))
          .hasMessageContaining("each shard has revisions of its own");
    } finally {
      client().keyspaces().drop("merged");
    }
  }
}
