package io.concordkv.cli.inspection;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.concordkv.cli.cluster.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.v1.AuditEntry;
import io.concordkv.proto.v1.CheckAccessRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ListLeasesRequest;
import io.concordkv.proto.v1.MemberAudit;
import io.concordkv.proto.v1.ReadAuditRequest;
import io.concordkv.proto.v1.RoleGrant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// `CheckAccess` and `ReadAudit`.
interface SecurityCases extends InspectedCluster {
  private ConcordClient guardedAs(String user) {
    return ConcordClient.open(
        ClientOptions.of(running().endpoint(1).text())
            .withKeyspace("guarded")
            .withUser(user, "secret")
            .withCallTimeout(TestCluster.READY));
  }

  /// The entries of all pages.
  private List<AuditEntry> auditOf(String prefix) {
    var entries = new ArrayList<AuditEntry>();
    var request = ReadAuditRequest.newBuilder().setKeyPrefix(copyFromUtf8(prefix));
    do {
      var page = client().inspection().readAudit(request.build());
      entries.addAll(page.getEntriesList());
      request.clearFrom().addAllFrom(page.getNextList());
    } while (request.getFromCount() > 0);
    return entries;
  }

  @Test
  default void only_root_learns_the_granting_role_and_the_missing_range() {
    assertThat(concord("keyspace", "create", "guarded").exit()).isZero();
    var request =
        CheckAccessRequest.newBuilder()
            .setUser("web")
            .setKey(copyFromUtf8("b"))
            .setRangeEnd(copyFromUtf8("d"));
    try (var open = clientAt(0, "guarded")) {
      for (var user : List.of("root", "web")) {
        open.auth().addUser(user, "secret");
        open.auth().addRole(user);
        open.auth().grantRole(user, user);
      }
      var reading =
          Permission.newBuilder().setKey(copyFromUtf8("a")).setRangeEnd(copyFromUtf8("c"));
      open.auth().grantPermission("web", reading.build());
      var preview = open.inspection().checkAccess(request.build());
      assertThat(preview.getAuthentication()).isFalse();
      assertThat(preview.getRead().getPermitted()).isFalse();
      open.auth().enable();
    }
    try (var root = guardedAs("root");
        var web = guardedAs("web")) {
      var partly = root.inspection().checkAccess(request.build()).getRead();
      assertThat(partly.getPermitted()).isFalse();
      assertThat(partly.getGrantsList()).map(RoleGrant::getRole).containsExactly("web");
      assertThat(partly.getMissingList())
          .containsExactly(
              KeyRange.newBuilder()
                  .setKey(copyFromUtf8("c"))
                  .setRangeEnd(copyFromUtf8("d"))
                  .build());
      var key = root.inspection().checkAccess(request.clearRangeEnd().build());
      assertThat(key.getRead().getPermitted()).isTrue();
      assertThat(key.getWrite().getPermitted()).isFalse();

      assertThatThrownBy(() -> web.inspection().checkAccess(request.build()))
          .hasMessageContaining("permission denied");
      assertThatThrownBy(() -> web.inspection().listLeases(ListLeasesRequest.getDefaultInstance()))
          .hasMessageContaining("permission denied");
      assertThatThrownBy(() -> root.inspection().readAudit(ReadAuditRequest.getDefaultInstance()))
          .hasMessageContaining("send it to the default keyspace");
      root.kv().put("private", "value");
    }
    // The default keyspace has no users, so its callers are not the root of the cluster.
    assertThat(concord("keyspace", "create", "unguarded").exit()).isZero();
    try (var open = clientAt(1, "unguarded")) {
      open.kv().put("private", "value");

      var entries =
          until(
              () -> auditOf("private"),
              all -> all.stream().anyMatch(entry -> entry.getKeyspace().equals("unguarded")));
      assertThat(entries).noneMatch(entry -> entry.getKeyspace().equals("guarded"));
    }
  }

  @Test
  default void one_member_reads_and_checks_the_audit_logs_of_all() {
    for (int member = 0; member < 3; member++) {
      try (var client = clientAt(member, "default")) {
        client.kv().put("audited/" + member, "value");
      }
    }
    var request =
        ReadAuditRequest.newBuilder().setKeyspace("default").setKeyPrefix(copyFromUtf8("audited/"));
    // The ranges of other cases may match, too.
    var puts =
        until(
            () ->
                client().inspection().readAudit(request.build()).getEntriesList().stream()
                    .filter(entry -> entry.getRpc().equals("KV/Put"))
                    .toList(),
            entries -> entries.size() == 3);
    assertThat(puts)
        .map(entry -> entry.getKeys(0).getKey().toStringUtf8())
        .containsExactlyInAnyOrder("audited/0", "audited/1", "audited/2");
    assertThat(puts).map(entry -> entry.getPosition().getMemberId()).doesNotHaveDuplicates();

    var checked =
        until(
            () -> client().inspection().readAudit(request.setVerify(true).build()),
            answer -> answer.getMembersList().stream().filter(MemberAudit::hasCheck).count() == 3);
    assertThat(checked.getMembersList())
        .allMatch(each -> each.getCheck().getProblem().isEmpty() && each.getCheck().getLast() > 1);
  }
}
