package io.concordkv.sim.check;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.sim.model.AuthState;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.model.ReplayStep;
import io.concordkv.sim.violation.Violation;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Checks the responses to users and to their administrator against the committed log.
///
/// Permissions change while requests run. So a user may get a response if it had the permission at
/// some time between the request and the response, and a refusal if it lacked it at some time.
public final class UserCheck {
  /// Only users with the permission get a response.
  public static final String PERMITTED = "auth.permitted";

  /// Only users without the permission are refused.
  public static final String REFUSED = "auth.refused";

  /// The response to a change of users is its outcome in the log.
  public static final String CHANGED = "auth.changed";

  private final ModelReplay replay;
  private final Set<Long> claimed = new HashSet<>();
  private long told;

  /// A user, as it proves its identity.
  ///
  /// @param login index of the log entry that opened its session, or 0 if it has a certificate
  public record Identity(String name, long login) {}

  /// A request of a user.
  ///
  /// @param from index of the oldest entry whose permissions may decide
  public record Ask(Identity user, long from) {}

  /// The permission that a request needs.
  public interface Need {
    /// Returns the reason why `by` may not have the response after `step`, or null.
    @Nullable ErrorCode refusal(Principal by, ReplayStep step);
  }

  public UserCheck(ModelReplay replay) {
    this.replay = replay;
  }

  /// The index of the last change of users that a client knows of.
  public long told() {
    return told;
  }

  /// The user got a response.
  public void answered(Ask ask, Need need) {
    Violation.unless(
        some(ask, need, true), PERMITTED, () -> ask + " was answered: " + states(ask.from));
  }

  /// The request failed. Only a missing permission has to be explained.
  public void failed(Ask ask, Need need, ErrorCode code) {
    Violation.unless(
        code != ErrorCode.PERMISSION_DENIED || some(ask, need, false),
        REFUSED,
        () -> ask + " was refused: " + states(ask.from));
  }

  /// Whether the user had the permission, or else lacked it, after one of the possible entries.
  private boolean some(Ask ask, Need need, boolean permitted) {
    for (long index = Math.max(1, ask.from); index <= replay.size(); index++) {
      var step = replay.step(index);
      if (permitted == (refusal(ask.user, need, step) == null)) {
        return true;
      }
    }
    // No request is refused before the first entry.
    return permitted && ask.from == 0;
  }

  private @Nullable ErrorCode refusal(Identity user, Need need, ReplayStep step) {
    var auth = step.auth();
    if (auth.enabled() && user.login > 0) {
      long login = replay.step(user.login).auth().revision();
      if (step.index() < user.login || !auth.keepsSession(user.name, login)) {
        return ErrorCode.INVALID_AUTH_TOKEN;
      }
    }
    return need.refusal(new Principal(user.name, auth.revision()), step);
  }

  private String states(long from) {
    var states = new HashSet<AuthState>();
    for (long index = Math.max(1, from); index <= replay.size(); index++) {
      states.add(replay.step(index).auth());
    }
    return "from entry " + from + " on " + states;
  }

  /// Checks the response to a change of users.
  ///
  /// @param after index of the last entry that was committed before the request
  /// @param refusal the error of the response, or null if the change was made
  public void changed(AuthChange change, long member, long after, @Nullable ErrorCode refusal) {
    for (long index = after + 1; index <= replay.size(); index++) {
      var step = replay.step(index);
      var envelope = step.envelope();
      if (envelope != null
          && envelope.request().node() == member
          && envelope.command().equals(new Command.Auth(change))
          && step.authRefusal() == refusal
          && claimed.add(index)) {
        told = Math.max(told, index);
        return;
      }
    }
    throw new Violation(
        CHANGED, change + " of member " + member + " was told " + refusal + ", behind " + after);
  }
}
