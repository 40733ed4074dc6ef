package io.concordkv.server.plugin;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.auth.ExternalLogins;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.access.UserAccounts.Login;
import io.concordkv.node.auth.Principal;
import io.concordkv.plugin.LoginVerdict;
import io.grpc.Status;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// One login that a plugin checks. The user and its roles then become ordinary replicated ones, so
/// no replica needs the plugin.
///
/// @param proved opens the session
public record ExternalLoginCall(
    ExternalLogins system,
    String keyspace,
    UserAccounts accounts,
    UnaryCall<?> call,
    Consumer<Login> proved) {
  private static final Logger LOG = LoggerFactory.getLogger(ExternalLoginCall.class);

  /// @param user the complete name
  public void start(String user, String secret) {
    // The secret leaves this member only if the keyspace has authentication.
    accounts.account(
        user,
        call.handle(
            _ -> ask(user, secret),
            error -> {
              if (error.code() == ErrorCode.LOGIN_FAILED) {
                ask(user, secret);
              } else {
                call.fault(error);
              }
            }));
  }

  private void ask(String user, String secret) {
    var asked = system.check(user.substring(system.name().length() + 1), secret);
    call.whenCancelled(() -> asked.cancel(true));
    var _ =
        asked.whenComplete((verdict, failure) ->
            call.attempt(() -> {
              switch (verdict) {
                case LoginVerdict.Accepted(var name, var groups) ->
                    enroll(system.name() + "/" + name, groups, system.issuedMillis(secret));
                case LoginVerdict.Refused(var reason) -> {
                  LOG.info(
                      "login rejected user={}: {}", PluginText.line(user), PluginText.line(reason));
                  call.fail(ErrorCode.LOGIN_FAILED);
                }
                case null -> unavailable(failure);
              }
            }));
  }

  /// The caller is unknown, so only the log has the details.
  private void unavailable(Throwable failure) {
    var problem =
        failure instanceof CancellationException
            ? "the client gave up before the plugin responded"
            : failure.getMessage();
    if (system.mayWarn()) {
      LOG.warn("login failed authenticator={}: {}", system.name(), PluginText.line(problem));
    }
    call.fail(
        Status.UNAVAILABLE.withDescription(
            "concordkv: authenticator %s: plugin %s failed or did not respond: see the log of the member"
                .formatted(system.name(), system.plugin())));
  }

  private void enroll(String user, Set<String> groups, long issuedMillis) {
    // The audit log names the user, also if it gets no role.
    call.proved(new Principal(user, 0));
    accounts.enroll(
        user,
        system.roles(keyspace, groups),
        issuedMillis,
        call.handle(
            proved,
            error -> {
              switch (error.code()) {
                case PERMISSION_DENIED ->
                    deny(
                        "the groups of %s give no existing role in the keyspace %s: check the roles of the authenticator. The groups are %s"
                            .formatted(user, keyspace, new TreeSet<>(groups)));
                case USER_NOT_FOUND ->
                    deny(user + " was deleted after this token was issued: get a new token");
                case USER_EXISTS ->
                    deny(user + " is a local user: delete it, so that the login can create it");
                default -> call.fault(error);
              }
            }));
  }

  private void deny(String reason) {
    call.fail(Status.PERMISSION_DENIED.withDescription("concordkv: " + PluginText.line(reason)));
  }
}
