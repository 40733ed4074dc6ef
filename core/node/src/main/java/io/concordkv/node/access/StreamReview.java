package io.concordkv.node.access;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Scheduler;
import io.concordkv.node.api.Caller;
import io.concordkv.node.auth.AuthStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Checks the callers of open streams again: while a change of users is applied, and each second
/// for the end of external sessions. On the loop.
public final class StreamReview {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final AccessControl access;
  private final AuthStore auth;
  private final Scheduler loop;
  private final Set<Followed> streams = new LinkedHashSet<>();

  /// Whether the timer for the streams of external users is set.
  private boolean scheduled;

  private record Followed(Caller caller, boolean external, Runnable ended, Runnable narrowed) {}

  StreamReview(AccessControl access, AuthStore auth, Scheduler loop) {
    this.access = access;
    this.auth = auth;
    this.loop = loop;
    auth.whenNarrowed(() -> review(true));
    auth.whenLoggedOut(this::endSession);
  }

  /// Runs `ended` when an admitted caller no longer has the role `root`. Returns the task that
  /// stops this. Any thread may call both.
  public Runnable followRoot(Caller caller, Runnable ended) {
    Runnable check =
        () -> {
          if (auth.rootRefusal(caller.principal()) != null) {
            ended.run();
          }
        };
    var stop = new ArrayList<Runnable>(1);
    loop.post(() -> Optional.ofNullable(follow(caller, ended, check)).ifPresent(stop::add));
    return () -> loop.post(() -> stop.forEach(Runnable::run));
  }

  /// Returns the task that stops the checks, or null if this caller needs none.
  ///
  /// @param ended runs if the caller must log in again
  /// @param narrowed runs if it may have lost a permission
  @Nullable Runnable follow(Caller caller, Runnable ended, Runnable narrowed) {
    boolean external = access.isExternal(caller.principal());
    if (caller.equals(Caller.CLUSTER)) {
      return null;
    }
    var stream = new Followed(caller, external, ended, narrowed);
    streams.add(stream);
    schedule(stream);
    return () -> streams.remove(stream);
  }

  private void schedule(Followed stream) {
    if (stream.external && !scheduled) {
      scheduled = true;
      var _ =
          loop.after(
              INTERVAL,
              () -> {
                scheduled = false;
                review(false);
                streams.forEach(this::schedule);
              });
    }
  }

  private void endSession(Bytes secret) {
    for (var stream : List.copyOf(streams)) {
      var token = SessionToken.of(stream.caller.credentials());
      if (token != null && token.secret().equals(secret) && streams.remove(stream)) {
        stream.ended.run();
      }
    }
  }

  private void review(boolean usersChanged) {
    if (!auth.enabled()) {
      return;
    }
    for (var stream : streams.stream().filter(each -> usersChanged || each.external).toList()) {
      var by = stream.caller.principal();
      var user = auth.user(by.name());
      if (user == null
          || by.revision() < user.since()
          || (stream.external && access.hasEnded(stream.caller.credentials()))) {
        streams.remove(stream);
        stream.ended.run();
      } else if (usersChanged) {
        stream.narrowed.run();
      }
    }
  }
}
