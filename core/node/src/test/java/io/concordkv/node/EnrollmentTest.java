package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// The rights of the sessions of external users.
final class EnrollmentTest {
  private static final String USER = "idp/ann";
  private static final List<String> ROLES = List.of("a", "b", "c");

  private final TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);
  private final NodeCalls calls = new NodeCalls(nodes, nodes.one("n0").node());
  private final HostedShard shard = calls.node().defaultShard();
  private int logins;

  EnrollmentTest() {
    change(new AuthChange.AddUser("root", PasswordHash.NONE, true));
    change(new AuthChange.GrantRole("root", "root"));
    change(new AuthChange.Enable());
    for (var role : ROLES) {
      change(new AuthChange.AddRole(role));
      change(
          new AuthChange.GrantPermission(
              role, new RolePermission(RolePermission.READ, Span.of(Bytes.of(role)))));
    }
  }

  private void change(AuthChange change) {
    calls.<Header>call(reply -> shard.accounts().change(change, reply));
  }

  private UserAccounts.Login enroll(List<String> roles) {
    return calls.call(
        reply -> shard.accounts().enroll(USER, roles, AuthChange.Enroll.PRESENT, reply));
  }

  private String open(UserAccounts.Login login) {
    var secret = "secret" + ++logins;
    return calls
        .<Answer<String>>call(reply -> shard.accounts().login(login, secret, reply))
        .value();
  }

  /// The roles whose keys a caller may read.
  private List<String> rights(Caller caller) {
    return ROLES.stream()
        .filter(role -> shard.guard().watchRefusal(Span.of(Bytes.of(role)), caller) == null)
        .toList();
  }

  @Test
  void a_later_login_gives_no_session_a_further_role_at_any_moment() {
    var gen = new Gen(1);
    var sessions = new TreeMap<String, List<String>>();
    nodes.simulation.observe(() ->
        sessions.forEach(
            (token, proved) -> assertThat(rights(AsUser.token(token))).isSubsetOf(proved)));
    for (int i = 0; i < 20; i++) {
      var proved = ROLES.stream().filter(_ -> gen.flag()).toList();
      if (proved.isEmpty()) {
        assertThatThrownBy(() -> enroll(List.of("unknown")))
            .hasMessage(ErrorCode.PERMISSION_DENIED.message());
        sessions.keySet().forEach(token -> assertThat(rights(AsUser.token(token))).isEmpty());
      } else {
        var token = open(enroll(proved));
        assertThat(rights(AsUser.token(token))).isEqualTo(proved);
        sessions.put(token, proved);
      }
    }
  }

  @Test
  void simultaneous_logins_with_the_same_roles_all_succeed() {
    for (var roles : List.of(ROLES, List.of("b"))) {
      var ends = new ArrayList<Object>();
      for (int i = 0; i < 3; i++) {
        shard
            .accounts()
            .enroll(
                USER,
                roles,
                AuthChange.Enroll.PRESENT,
                Reply.from(login -> ends.add(login.user().roles()), ends::add));
      }
      nodes.until("all logins end", () -> ends.size() == 3);
      assertThat(ends).containsOnly(roles);
    }
  }

  @Test
  void a_local_user_that_takes_the_name_during_a_login_gets_no_role() {
    var local = new AuthChange.AddUser(USER, PasswordHash.NONE, true);
    shard.accounts().change(local, Reply.ofCluster(_ -> {}, _ -> {}));
    assertThatThrownBy(() -> enroll(ROLES)).hasMessage(ErrorCode.USER_EXISTS.message());
    assertThat(rights(AsUser.certificate(USER))).isEmpty();
  }

  @Test
  void a_certificate_of_another_keyspace_or_without_a_name_proves_no_user() {
    int own = shard.access().keyspace();
    assertThat(rights(AsUser.bound(own, "root"))).isEqualTo(ROLES);
    assertThat(
            List.of(AsUser.bound(own + 1, "root"), AsUser.bound(own, ""), AsUser.certificate("")))
        .map(caller -> rights(caller).size())
        .containsOnly(0);
  }
}
