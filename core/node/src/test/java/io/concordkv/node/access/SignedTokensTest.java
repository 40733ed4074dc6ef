package io.concordkv.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.AsUser;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.Principal;
import io.concordkv.storage.engine.WriteBatch;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tokens that carry their user and revision, and so outlive the changes that must end them.
final class SignedTokensTest {
  private final TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);
  private final HostedShard shard = nodes.leader().node().defaultShard();
  private final AccessControl access = shard.access();

  /// The tokens that have a valid signature.
  private final Map<String, Principal> issued = new TreeMap<>();

  SignedTokensTest() {
    access.verifyTokens(issued::get);
    change(new AuthChange.ResetRoot(PasswordHash.NONE));
    addRoot();
  }

  private void addRoot() {
    change(new AuthChange.AddUser("ann", PasswordHash.NONE, false));
    change(new AuthChange.GrantRole("ann", AuthRole.ROOT));
  }

  private <T> @Nullable ErrorCode refusal(Caller caller, Consumer<Reply<T>> request) {
    return RequestPermissionsTest.refusal(nodes, caller, request);
  }

  private void change(AuthChange change) {
    assertThat(
            this.<Header>refusal(Caller.CLUSTER, reply -> shard.accounts().change(change, reply)))
        .isNull();
  }

  private Caller token(String user) {
    var text = "token " + issued.size();
    issued.put(text, new Principal(user, shard.stateMachine().auth().revision()));
    return AsUser.token(text);
  }

  private @Nullable ErrorCode asUser(Caller caller) {
    return this.<Boolean>refusal(
        caller, reply -> access.requireUser(reply, () -> reply.done(true)));
  }

  private @Nullable ErrorCode asRoot(Caller caller) {
    return this.<Boolean>refusal(
        caller, reply -> access.requireRoot(reply, () -> reply.done(true)));
  }

  @Test
  void any_change_of_users_ends_the_access_of_a_token_to_keys() {
    var all = Span.prefix(Bytes.EMPTY);
    var put = new Operation.Put(Bytes.of("k"), Bytes.EMPTY, 0, false, false, false);
    Consumer<Reply<Answer<Result.Ranged>>> read =
        reply -> shard.range(RangeQuery.of(all), true, reply);
    Consumer<Reply<Answer<Result>>> write = reply -> shard.write(put, reply);
    var ann = token("ann");
    assertThat(refusal(ann, read)).isNull();
    assertThat(shard.guard().watchRefusal(all, ann)).isNull();

    change(new AuthChange.AddRole("other"));

    assertThat(refusal(ann, read)).isEqualTo(ErrorCode.AUTH_REVISION_OLD);
    assertThat(refusal(ann, write)).isEqualTo(ErrorCode.AUTH_REVISION_OLD);
    assertThat(shard.guard().watchRefusal(all, ann)).isNotNull();
    assertThat(refusal(token("ann"), write)).isNull();
    assertThat(asUser(AsUser.token("unsigned"))).isEqualTo(ErrorCode.INVALID_AUTH_TOKEN);
    assertThat(asUser(token(""))).isEqualTo(ErrorCode.INVALID_AUTH_TOKEN);
  }

  @Test
  void a_session_beside_signed_tokens_outlasts_other_changes_and_can_log_out() {
    var tokens = new ArrayList<String>();
    var accounts = shard.accounts();
    accounts.account(
        "ann",
        Reply.from(
            login ->
                accounts.login(login, "s", Reply.from(each -> tokens.add(each.value()), _ -> {})),
            _ -> {}));
    nodes.until("ann has logged in", () -> !tokens.isEmpty());
    var session = AsUser.token(tokens.getFirst());
    Consumer<Reply<Answer<Result.Ranged>>> read =
        reply -> shard.range(RangeQuery.of(Span.prefix(Bytes.EMPTY)), true, reply);
    change(new AuthChange.AddRole("other"));
    assertThat(refusal(session, read)).isNull();

    assertThat(this.<Header>refusal(session, shard.accounts()::logOut)).isNull();

    assertThat(refusal(session, read)).isEqualTo(ErrorCode.INVALID_AUTH_TOKEN);
    assertThat(this.<Header>refusal(token("ann"), shard.accounts()::logOut))
        .isEqualTo(ErrorCode.NO_SESSION);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_token_and_its_streams_end_with_its_password_or_its_user(boolean createdAgain) {
    var ann = token("ann");
    assertThat(asRoot(ann)).isNull();
    var ended = new ArrayList<String>();
    var _ = access.streams().followRoot(ann, () -> ended.add("open"));
    var close = access.streams().followRoot(ann, () -> ended.add("closed"));
    change(new AuthChange.AddRole("other"));
    close.run();
    change(new AuthChange.DeleteRole("other"));
    assertThat(ended).isEmpty();

    if (createdAgain) {
      change(new AuthChange.DeleteUser("ann"));
      addRoot();
    } else {
      change(new AuthChange.ChangePassword("ann", PasswordHash.NONE));
    }

    assertThat(ended).containsExactly("open");
    assertThat(asUser(ann)).isEqualTo(ErrorCode.INVALID_AUTH_TOKEN);
    assertThat(asRoot(ann)).isEqualTo(ErrorCode.INVALID_AUTH_TOKEN);
    assertThat(asUser(token("ann"))).isNull();
  }

  @Test
  void the_stream_of_an_administrator_ends_with_its_role() {
    var ann = token("ann");
    assertThat(asRoot(ann)).isNull();
    var seen = new ArrayList<Object>();
    access.observe(seen::add);
    access.observeResets(() -> seen.add("reset"));
    var close = access.streams().followRoot(ann, () -> seen.add("ended"));
    change(new AuthChange.AddRole("other"));
    change(new AuthChange.RevokeRole("ann", AuthRole.ROOT));
    close.run();
    change(new AuthChange.ResetRoot(PasswordHash.NONE));
    assertThat(seen).containsExactly(true, "ended", "reset");
  }

  @Test
  void a_new_history_ends_the_scope_of_all_earlier_tokens() {
    var first = access.scope();
    assertThat(first.since()).isEqualTo(Instant.MIN);

    shard.stateMachine().tables().histories().renew(null, 1, new WriteBatch());

    assertThat(access.scope().history()).isNotEqualTo(first.history());
    assertThat(access.scope().since()).isEqualTo(nodes.leader().env().clock().wall());
  }

  /// A restore can remove a user, and take the revision of users back behind that of its token.
  @Test
  void a_token_whose_user_does_not_exist_admits_no_call() {
    issued.put("before the restore", new Principal("bob", 1000));
    var deleted = token("ann");
    change(new AuthChange.DeleteUser("ann"));

    for (var caller : List.of(AsUser.token("before the restore"), deleted)) {
      assertThat(asUser(caller)).isEqualTo(ErrorCode.INVALID_AUTH_TOKEN);
      assertThat(
              this.<Boolean>refusal(
                  caller, reply -> shard.guard().listLeases(reply, () -> reply.done(true))))
          .isEqualTo(ErrorCode.INVALID_AUTH_TOKEN);
    }
  }

  @Test
  void the_token_of_a_deleted_external_user_proves_no_user() {
    change(new AuthChange.Enroll("ldap/eve", List.of(AuthRole.ROOT), 1));
    var eve = token("ldap/eve");
    assertThat(asUser(eve)).isNull();
    change(new AuthChange.AddRole("other"));
    assertThat(shard.guard().watchRefusal(Span.of(Bytes.of("k")), eve)).isNull();
    change(new AuthChange.DeleteUser("ldap/eve"));
    assertThat(asUser(eve)).isEqualTo(ErrorCode.INVALID_AUTH_TOKEN);
  }
}
