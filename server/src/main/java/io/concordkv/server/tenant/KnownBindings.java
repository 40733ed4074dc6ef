package io.concordkv.server.tenant;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.clients.ClientConnections;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.cluster.CertificateBindings.Binding;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.MemberType;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The bindings of certificates, as this member knows them. Any thread may call it.
///
/// A member may lag, or may just have started. So it confirms its bindings with a linearizable read
/// of the shard map:
///
/// | the member knows the certificate as | a call needs a confirmation |
/// |---|---|
/// | bound | from the last 5 s |
/// | blocked | of its own, since a new binding may be on its way |
/// | a user of `default` | never |
/// | none of these | once for its connection |
///
/// In the last case, a call that works without a quorum waits only while a leader is known, and at
/// most 1 s. Its certificate is no user then, and the next call tries again.
///
/// A witness knows each bound certificate as blocked, and refuses all its calls.
public final class KnownBindings {
  /// The longest time for which a removed binding admits new calls.
  private static final long STALENESS_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long PATIENCE_MILLIS = 1000;

  private final LocalShards shards;
  private final HostedKeyspaces keyspaces;
  private final ClientConnections connections;
  private final Consumer<String> endStreams;
  private final ScheduledExecutorService timer;
  private final AtomicBoolean refreshing = new AtomicBoolean();

  // Only the loop writes these fields.
  private ShardMap followed = ShardMap.EMPTY;
  private volatile Map<String, Binding> bindings = Map.of();
  private volatile boolean hasLeader;
  private volatile boolean witness;

  /// The start of the newest successful confirmation.
  private volatile long confirmedNanos = System.nanoTime() - STALENESS_NANOS;

  /// Gets the binding of a call, or null if its certificate is neither bound nor blocked.
  public interface Admitted {
    void with(@Nullable Binding binding);
  }

  /// @param endStreams ends the streams of a keyspace, which include those that were passed here
  public KnownBindings(
      HostedKeyspaces keyspaces,
      ClientConnections connections,
      Consumer<String> endStreams,
      ScheduledExecutorService timer) {
    shards = keyspaces.local();
    this.keyspaces = keyspaces;
    this.connections = connections;
    this.endStreams = endStreams;
    this.timer = timer;
    shards.observeMap(this::follow);
    shards.defaultShard().observeLeader(known -> hasLeader = known);
    shards.defaultShard().observeMemberType(type -> witness = type == MemberType.WITNESS);
  }

  /// Streams are checked at their start only, so each change of a binding ends them.
  private void follow(ShardMap map) {
    if (map.equals(followed)) {
      return;
    }
    followed = map;
    var before = bindings;
    var now = new HashMap<>(map.bindings().all());
    bindings = now;
    var changed = new HashSet<>(now.keySet());
    changed.removeAll(before.keySet());
    for (var old : before.values()) {
      if (!old.isBlocked() && !old.equals(now.get(old.certificate()))) {
        changed.add(old.certificate());
        endStreams.accept(old.keyspaceName());
      }
    }
    if (!changed.isEmpty()) {
      connections.all().stream()
          .filter(each -> changed.contains(each.certificate()))
          .forEach(ClientConnection::close);
    }
  }

  /// The binding without a confirmation, or null if the certificate is neither bound nor blocked.
  public @Nullable Binding find(String certificate) {
    return bindings.get(certificate);
  }

  /// Runs `next` when the bindings are recent enough for `call`, at once or on another thread.
  public void admit(CertifiedCall call, Admitted next, Consumer<ConcordException> failed) {
    var known = find(call.certificate());
    var connection = call.connection();
    if (call.contradicts(known) || (known != null && (known.isBlocked() || !isRecent()))) {
      require(call, next, failed);
    } else if (known != null || connection == null || connection.isBindingChecked()) {
      pass(call, false, next);
    } else {
      // The loop has given this object its first shard map before it runs this task.
      shards.loop().inspect(() -> call, Reply.from(_ -> admitUnknown(call, next, failed), failed));
    }
  }

  /// On the loop.
  private void admitUnknown(CertifiedCall call, Admitted next, Consumer<ConcordException> failed) {
    var users = shards.defaultShard().stateMachine().auth();
    var name = call.certificate();
    if (find(name) != null) {
      require(call, next, failed);
    } else if (witness || name.equals(AuthUser.ROOT) || users.user(name) != null) {
      // A witness cannot confirm its bindings, and has no data.
      pass(call, !witness, next);
    } else if (call.needsQuorum(users.enabled())) {
      require(call, next, failed);
    } else if (!hasLeader) {
      pass(call, false, next);
    } else {
      var waiting = new AtomicBoolean(true);
      Consumer<Boolean> once =
          confirmed -> {
            if (waiting.getAndSet(false)) {
              pass(call, confirmed, next);
            }
          };
      var limit = timer.schedule(() -> once.accept(false), PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
      confirm(
          () -> {
            limit.cancel(false);
            once.accept(true);
          },
          _ -> once.accept(false));
    }
  }

  private void require(CertifiedCall call, Admitted next, Consumer<ConcordException> failed) {
    if (witness) {
      failed.accept(new ConcordException(ErrorCode.NOT_SUPPORTED_FOR_WITNESS));
    } else if (call.needsLeader() && !hasLeader) {
      failed.accept(new ConcordException(ErrorCode.NO_LEADER));
    } else {
      confirm(() -> pass(call, true, next), failed);
    }
  }

  /// The connection gets its name first. So [#follow] ends it, or the call sees the change.
  private void pass(CertifiedCall call, boolean confirmed, Admitted next) {
    var connection = call.connection();
    if (connection != null) {
      connection.admitCertificate(call.certificate(), confirmed);
    }
    next.with(find(call.certificate()));
  }

  /// Confirms again in the background, so that regular calls never wait.
  private boolean isRecent() {
    long ageNanos = System.nanoTime() - confirmedNanos;
    if (ageNanos >= STALENESS_NANOS) {
      return false;
    }
    if (ageNanos >= STALENESS_NANOS / 2 && refreshing.compareAndSet(false, true)) {
      confirm(() -> refreshing.set(false), _ -> refreshing.set(false));
    }
    return true;
  }

  /// Runs `next` on the loop, when this object has all changes from before the call.
  private void confirm(Runnable next, Consumer<ConcordException> failed) {
    long startNanos = System.nanoTime();
    Consumer<ShardMap> confirmed =
        map -> {
          // The observers of the map run one after the other, and this one may not be the first.
          follow(map);
          if (startNanos - confirmedNanos > 0) {
            confirmedNanos = startNanos;
          }
          next.run();
        };
    keyspaces
        .changes()
        .map(
            Reply.from(
                map -> keyspaces.whenFollowed(map, () -> confirmed.accept(keyspaces.map())),
                failed));
  }
}
