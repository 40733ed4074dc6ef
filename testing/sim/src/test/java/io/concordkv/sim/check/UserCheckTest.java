package io.concordkv.sim.check;

import static io.concordkv.sim.model.PlantedLog.MEMBER;
import static io.concordkv.sim.model.PlantedLog.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.sim.check.UserCheck.Ask;
import io.concordkv.sim.check.UserCheck.Identity;
import io.concordkv.sim.check.UserCheck.Need;
import io.concordkv.sim.model.PlantedLog;
import io.concordkv.sim.violation.Violation;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Each guarantee is broken once, by hand.
class UserCheckTest {
  private static final Span LETTER_A = Span.prefix(Bytes.of("a"));
  private static final Need READ = (by, step) -> step.auth().refusal(by, LETTER_A, false);

  private final PlantedLog log = new PlantedLog();
  private final UserCheck check = new UserCheck(log.replay());

  private long change(AuthChange change) {
    return log.commit(new Command.Auth(change));
  }

  /// Creates `root` and `alice`, who may read and write keys that begin with an a. Returns the
  /// index of the last entry.
  private long enable() {
    for (var each :
        List.of(
            new AuthChange.AddUser("root", PasswordHash.NONE, false),
            new AuthChange.GrantRole("root", "root"),
            new AuthChange.AddUser("alice", PasswordHash.NONE, false),
            new AuthChange.AddRole("r"),
            new AuthChange.GrantRole("alice", "r"))) {
      change(each);
    }
    grant();
    return change(new AuthChange.Enable());
  }

  private long grant() {
    return change(
        new AuthChange.GrantPermission(
            "r", new RolePermission(RolePermission.READ_WRITE, LETTER_A)));
  }

  private long revoke() {
    return change(new AuthChange.RevokePermission("r", LETTER_A));
  }

  private static Ask alice(long from) {
    return new Ask(new Identity("alice", 0), from);
  }

  private static void broken(String name, Runnable judgement) {
    assertThatThrownBy(judgement::run)
        .isInstanceOfSatisfying(
            Violation.class, violation -> assertThat(violation.check()).isEqualTo(name));
  }

  @Test
  void a_user_has_the_permission_at_some_time_between_request_and_answer() {
    long enabled = enable();
    check.answered(alice(enabled), READ);
    broken(
        UserCheck.REFUSED, () -> check.failed(alice(enabled), READ, ErrorCode.PERMISSION_DENIED));
    long revoked = revoke();
    check.answered(alice(enabled), READ);
    check.failed(alice(enabled), READ, ErrorCode.PERMISSION_DENIED);
    broken(UserCheck.PERMITTED, () -> check.answered(alice(revoked), READ));
  }

  @Test
  void a_session_ends_with_the_password() {
    enable();
    long login = change(new AuthChange.Login("alice", Bytes.EMPTY, 0));
    var session = new Identity("alice", login);
    check.answered(new Ask(session, login), READ);
    long changed = change(new AuthChange.ChangePassword("alice", PasswordHash.NONE));
    broken(UserCheck.PERMITTED, () -> check.answered(new Ask(session, changed), READ));
  }

  @Test
  void a_change_of_users_is_answered_with_its_outcome() {
    var add = new AuthChange.AddRole("r");
    change(add);
    check.changed(add, MEMBER, 0, null);
    assertThat(check.told()).isEqualTo(1);
    broken(UserCheck.CHANGED, () -> check.changed(add, MEMBER, 0, null));
    change(add);
    broken(UserCheck.CHANGED, () -> check.changed(add, MEMBER, 1, null));
    check.changed(add, MEMBER, 1, ErrorCode.ROLE_EXISTS);
  }

  @Test
  void the_model_refuses_writes_without_a_permission_and_writes_during_an_alarm() {
    enable();
    var alice = new Principal("alice", log.replay().auth().revision());
    assertThat(log.commit(put("a1", "1"), alice)).isInstanceOf(Outcome.Done.class);
    assertThat(log.commit(put("b", "1"), alice))
        .isEqualTo(new Outcome.Rejected(ErrorCode.PERMISSION_DENIED));
    log.commit(new Command.SetAlarm(true, new Alarm(MEMBER, Alarm.NO_SPACE)));
    assertThat(log.commit(put("a1", "2"), alice))
        .isEqualTo(new Outcome.Rejected(ErrorCode.NO_SPACE));
    assertThat(log.commit(new Mutation.Compact(2), alice)).isInstanceOf(Outcome.Done.class);
  }

  @Test
  void permissions_cover_a_span_together_or_not_at_all() {
    enable();
    revoke();
    var by = new Principal("alice", log.replay().auth().revision());
    var letters = new Span(Bytes.of("a"), Bytes.of("c"));
    permit("a", "b");
    assertThat(log.replay().auth().refusal(by, letters, true))
        .isEqualTo(ErrorCode.PERMISSION_DENIED);
    permit("b", "d");
    assertThat(log.replay().auth().refusal(by, letters, true)).isNull();
    assertThat(log.replay().auth().refusal(by, Span.prefix(Bytes.EMPTY), true))
        .isEqualTo(ErrorCode.PERMISSION_DENIED);
  }

  @Test
  void a_span_without_keys_needs_the_keys_between_its_bounds() {
    enable();
    revoke();
    var by = new Principal("alice", log.replay().auth().revision());
    permit("b", "d");
    assertThat(log.replay().auth().refusal(by, new Span(Bytes.of("c"), Bytes.of("b")), true))
        .isNull();
    assertThat(log.replay().auth().refusal(by, new Span(Bytes.of("c"), Bytes.of("a")), true))
        .isEqualTo(ErrorCode.PERMISSION_DENIED);
  }

  private void permit(String from, String to) {
    var span = new Span(Bytes.of(from), Bytes.of(to));
    change(new AuthChange.GrantPermission("r", new RolePermission(RolePermission.WRITE, span)));
  }
}
