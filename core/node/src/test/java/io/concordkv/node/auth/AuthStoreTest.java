package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The rules that protect `root`, the switch of authentication, and the kinds of users.
final class AuthStoreTest {
  private static final Bytes SECRET = Bytes.of("secret");

  private final AuthStore auth =
      new AuthStore(new UserSessions(new Simulation(1).env("n").clock()));

  private @Nullable ErrorCode apply(AuthChange change) {
    return auth.apply(change, Principal.CLUSTER, 1, new WriteBatch());
  }

  private @Nullable ErrorCode login(String user) {
    var by = new Principal(user, auth.revision());
    return auth.apply(new AuthChange.Login(user, SECRET, 0), by, 1, new WriteBatch());
  }

  @Test
  void authentication_needs_a_root_and_keeps_it() {
    assertThat(auth.used()).isFalse();
    assertThat(apply(new AuthChange.Enable())).isEqualTo(ErrorCode.ROOT_USER_NOT_FOUND);
    assertThat(apply(new AuthChange.AddUser("root", PasswordHash.NONE, false))).isNull();
    assertThat(auth.used()).isTrue();
    assertThat(apply(new AuthChange.Enable())).isEqualTo(ErrorCode.ROOT_ROLE_NOT_GRANTED);
    assertThat(apply(new AuthChange.AddRole("root"))).isNull();
    assertThat(apply(new AuthChange.GrantRole("root", "root"))).isNull();
    assertThat(apply(new AuthChange.Enable())).isNull();

    assertThat(
            List.of(
                new AuthChange.DeleteUser("root"),
                new AuthChange.RevokeRole("root", "root"),
                new AuthChange.DeleteRole("root")))
        .allMatch(change -> apply(change) == ErrorCode.INVALID_AUTH_MANAGEMENT);
  }

  @Test
  void observers_learn_of_each_switch_and_no_session_outlasts_it() {
    var seen = new ArrayList<Object>();
    auth.observe(seen::add);
    auth.observeResets(() -> seen.add("reset"));
    assertThat(apply(new AuthChange.ResetRoot(PasswordHash.NONE))).isNull();
    assertThat(login("root")).isNull();
    long revision = auth.revision();

    assertThat(apply(new AuthChange.Disable())).isNull();

    assertThat(seen).containsExactly(false, true, "reset", false);
    assertThat(auth.revision()).isGreaterThan(revision);
    assertThat(login("root")).isEqualTo(ErrorCode.AUTH_NOT_ENABLED);
    assertThat(auth.sessions().size()).isZero();
  }

  @Test
  void a_permission_needs_a_span_with_keys() {
    assertThat(apply(new AuthChange.AddRole("r"))).isNull();
    for (var span : List.of(Span.of(Bytes.EMPTY), new Span(Bytes.of("b"), Bytes.of("a")))) {
      var permission = new RolePermission(RolePermission.READ, span);
      assertThat(apply(new AuthChange.GrantPermission("r", permission)))
          .isEqualTo(ErrorCode.INVALID_AUTH_MANAGEMENT);
    }
  }

  @Test
  void a_user_logs_in_only_in_its_own_way() {
    var first = new PasswordHash(Bytes.of("first"));
    var second = new PasswordHash(Bytes.of("second"));
    assertThat(apply(new AuthChange.ResetRoot(first))).isNull();
    assertThat(apply(new AuthChange.AddUser("ldap/local", first, true))).isNull();
    assertThat(apply(new AuthChange.ChangePassword("ldap/local", second))).isNull();
    assertThat(apply(new AuthChange.ChangePassword("root", second))).isNull();

    assertThat(auth.copy().users())
        .extracting(AuthUser::password)
        .containsExactly(PasswordHash.NONE, second);
    assertThat(login("ldap/local")).isEqualTo(ErrorCode.LOGIN_WITHOUT_PASSWORD);
    assertThat(apply(new AuthChange.Enroll("ldap/local", List.of("root"), 1)))
        .isEqualTo(ErrorCode.USER_EXISTS);
    assertThat(apply(new AuthChange.AddUser("", first, false))).isEqualTo(ErrorCode.USER_EMPTY);
    assertThat(auth.hasExternalRows()).isFalse();
  }

  @Test
  void an_external_user_has_no_roles_of_a_login_that_this_member_has_not_applied() {
    assertThat(apply(new AuthChange.ResetRoot(PasswordHash.NONE))).isNull();
    assertThat(apply(new AuthChange.AddRole("reader"))).isNull();
    var earlier = new Principal("ldap/eve", auth.revision());
    assertThat(apply(new AuthChange.Enroll("ldap/eve", List.of("root"), 1))).isNull();
    assertThat(auth.rootRefusal(earlier)).isEqualTo(ErrorCode.INVALID_AUTH_TOKEN);
    assertThat(auth.hasExternalRows()).isTrue();

    assertThat(auth.rootRefusal(new Principal("ldap/eve", auth.revision()))).isNull();
    assertThat(auth.rootRefusal(new Principal("ldap/eve", auth.revision() + 1)))
        .isEqualTo(ErrorCode.PERMISSION_DENIED);
    var certificate = new Principal("ldap/eve", auth.revision());
    assertThat(apply(new AuthChange.Enroll("ldap/eve", List.of("reader"), 2))).isNull();
    assertThat(auth.rootRefusal(certificate)).isEqualTo(ErrorCode.PERMISSION_DENIED);
  }
}
