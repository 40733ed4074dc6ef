package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.AsUser;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.protocol.ClusterFeature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// The roles and the end of sessions that another system has proved, in a cluster.
final class ExternalUsersTest {
  private static final String JOB = "ci/job";
  private static final Span OWN = Span.of(Bytes.of("own"));

  private TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);
  private int logins;

  ExternalUsersTest() {
    nodes.until(
        "it has ids", () -> leader().stateMachine().tables().uses(ClusterFeature.HISTORIES));
    addRoles();
  }

  private void addRoles() {
    change(new AuthChange.ResetRoot(PasswordHash.NONE));
    change(new AuthChange.AddRole("dev"));
    change(
        new AuthChange.GrantPermission("dev", new RolePermission(RolePermission.READ_WRITE, OWN)));
  }

  private HostedShard leader() {
    return nodes.leader().node().defaultShard();
  }

  private <T> T ask(Caller caller, Consumer<Reply<T>> request) {
    var result = new CompletableFuture<T>();
    request.accept(
        new AsUser<>(Reply.from(result::complete, result::completeExceptionally), caller));
    nodes.until("it is answered", result::isDone);
    return result.join();
  }

  private void change(AuthChange change) {
    Header _ = ask(Caller.CLUSTER, reply -> leader().accounts().change(change, reply));
  }

  private Caller login(long issuedMillis, String... roles) {
    var accounts = leader().accounts();
    UserAccounts.Login login =
        ask(Caller.NOBODY, reply -> accounts.enroll(JOB, List.of(roles), issuedMillis, reply));
    return AsUser.token(nodes.ask(reply -> accounts.login(login, "s" + logins++, reply)));
  }

  private void put(Caller caller, String key) {
    var put = new Operation.Put(Bytes.of(key), Bytes.EMPTY, 0, false, false, false);
    Answer<Result> _ =
        ask(caller, reply -> nodes.follower().node().defaultShard().write(put, reply));
  }

  /// Returns the reasons for which the watch has ended.
  private List<String> watch(Caller caller) {
    var ends = new ArrayList<String>();
    var sink =
        new WatchSink() {
          @Override
          public boolean ready() {
            return true;
          }

          @Override
          public void send(WatchAnswer answer) {
            if (answer.canceled()) {
              ends.add(answer.cancelReason());
            }
          }

          @Override
          public void sessionEnded() {
            ends.add("ended");
          }
        };
    leader()
        .watch(sink, caller)
        .create(new WatchRequest(OWN, 0, 1, false, false, false, false, false));
    nodes.simulation.runFor(Duration.ofSeconds(2));
    assertThat(ends).isEmpty();
    return ends;
  }

  @Test
  void each_session_keeps_its_own_roles_over_restarts_until_one_is_revoked() {
    var dev = login(1, "dev");
    var root = login(1, "root");
    assertThatThrownBy(() -> put(dev, "secret")).hasMessageContaining("permission denied");
    var _ = login(1, "dev");
    assertThatThrownBy(() -> login(1, "absent")).hasMessageContaining("permission denied");
    for (var name : List.of("n0", "n1", "n2")) {
      nodes.kill(name);
      nodes.start(name);
      nodes.settle();
    }
    put(dev, "own");
    put(root, "secret");
    change(new AuthChange.RevokeRole(JOB, "root"));
    put(login(1, "root"), "secret");
    assertThatThrownBy(() -> put(root, "secret")).hasMessageContaining("permission denied");
  }

  @Test
  void too_many_sets_of_roles_end_the_oldest_sessions() {
    var oldest = login(1, "dev");
    for (int i = 0; i < AuthUser.MAX_LOGINS; i++) {
      put(oldest, "own");
      change(new AuthChange.AddRole("r" + i));
      var _ = login(1, "root", "r" + i);
    }
    assertThatThrownBy(() -> put(oldest, "own")).hasMessageContaining("invalid auth token");
  }

  @Test
  void a_deletion_ends_watches_and_older_proofs() {
    var watch = watch(login(1, "dev"));
    change(new AuthChange.DeleteUser(JOB));
    assertThat(watch).containsExactly("ended");
    put(login(Long.MAX_VALUE - 1, "dev"), "own");
    assertThatThrownBy(() -> login(1, "dev")).hasMessageContaining("not found");
  }

  @Test
  void a_watch_ends_with_its_permission_or_its_session() {
    leader().access().expireSessionsAfter(Duration.ofSeconds(10));
    var dev = watch(login(1, "dev"));
    var root = watch(login(1, "root"));
    change(new AuthChange.RevokePermission("dev", OWN));
    assertThat(dev).singleElement().asString().endsWith("permission denied");
    assertThat(root).isEmpty();
    nodes.simulation.runFor(Duration.ofSeconds(10));
    assertThat(root).containsExactly("ended");
  }

  @Test
  void the_watch_of_a_local_user_ends_with_its_user() {
    change(new AuthChange.AddUser("ann", PasswordHash.NONE, true));
    change(new AuthChange.GrantRole("ann", "dev"));
    var reviewed = watch(AsUser.certificate("ann"));
    change(new AuthChange.DeleteUser("ann"));
    assertThat(reviewed).containsExactly("ended");
  }
}
