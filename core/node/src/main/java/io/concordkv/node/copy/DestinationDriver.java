package io.concordkv.node.copy;

import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapDraft;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.node.journal.DestinationState;
import io.concordkv.node.journal.DestinationState.Phase;
import io.concordkv.node.journal.RestoreDecision;
import io.concordkv.node.journal.ShardJournal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Replays and promotes the copy that a cluster receives, on the leader of the default shard.
///
/// The [DestinationState] stores each phase, and the work of a phase may be repeated. So a new
/// leader continues where its predecessor has stopped.
///
/// Invariants:
/// - No shard replays beyond the committed cut, except for the pieces of its first base.
/// - An intent commits exactly if a shard of the cut has the record of its transaction. So no
///   record is deleted before the last intent has ended.
/// - The copy of a shadow is closed before clients can reach it.
/// - A restore turns authentication on only if no member can miss that.
public final class DestinationDriver {
  private static final int MAX_REPLAYS = 16;

  private final CopyContext context;
  private final ClusterCopies copies;
  private final ShardCalls shards;
  private final CopiedKeyspaces keyspaces;
  private final RestoreProtection protection;
  private final TrialCopy trial;

  // The knowledge of this leader about the copy `task`, by local shard.
  private final TreeMap<Long, JournalStatus> replayed = new TreeMap<>();
  private final TreeMap<Long, String> failures = new TreeMap<>();
  private final TreeSet<Long> replaying = new TreeSet<>();

  /// The id of the copy that the other fields belong to.
  private long task;

  /// The last time at which the copy was new or in the phase `COPYING`.
  private long copyingNanos;

  /// The last replayed shard, so that the next round starts after it.
  private long lastSource;

  /// The shape of the copied keyspaces that the shard map has, or -1.
  private long publishedShape;

  /// The last error outside the replay, or empty.
  private String problem = "";

  /// Whether a step is running. At most one is.
  private boolean busy;

  DestinationDriver(
      CopyContext context,
      ShardCalls shards,
      CopiedKeyspaces keyspaces,
      RestoreProtection protection) {
    this.context = context;
    this.shards = shards;
    this.keyspaces = keyspaces;
    this.protection = protection;
    trial = new TrialCopy(context);
    copies = context.copies();
  }

  /// The reason why the replay or the promotion is stuck, or empty if neither is stuck.
  public String problem() {
    failures.keySet().removeIf(context.map()::wasDropped);
    return failures.isEmpty() ? problem : failures.firstEntry().getValue();
  }

  /// The names of the keyspaces that the cut does not have completely.
  public List<String> incomplete() {
    return keyspaces.incomplete();
  }

  /// Whether this leader knows that the shard has replayed its `items`.
  public boolean hasReplayed(DestinationShard shard) {
    var status = replayed.get(shard.local());
    return context.map().wasDropped(shard.local())
        || (status == null ? 0 : status.replayed()) >= shard.items();
  }

  /// Does the next work, unless some is under way.
  public void sweep() {
    var destination = copies.destination();
    if (destination.task() != task || destination.phase() == Phase.IDLE) {
      task = destination.task();
      copyingNanos = context.env().clock().nanos();
      replayed.clear();
      failures.clear();
      publishedShape = -1;
      problem = "";
    }
    if (destination.phase() == Phase.IDLE || !context.shards().leadsCluster()) {
      return;
    }
    if (destination.phase() == Phase.COPYING) {
      copyingNanos = context.env().clock().nanos();
      replay(destination);
    }
    if (!busy) {
      busy = true;
      new Step(destination).run();
    }
  }

  /// Serves the shards round-robin, so a stuck one delays no other.
  private void replay(DestinationState destination) {
    var all = copies.shards();
    var due =
        Stream.concat(
                all.tailMap(lastSource + 1).values().stream(),
                all.headMap(lastSource + 1).values().stream())
            .map(trial::substitute)
            .filter(
                each -> each.isLive() && !hasReplayed(each) && !replaying.contains(each.local()))
            .filter(each -> destination.plan() == null || each.local() != ShardMap.DEFAULT_SHARD)
            .limit(context.env().limit("copy/replays", MAX_REPLAYS, 2) - replaying.size())
            .toList();
    for (var shard : due) {
      lastSource = shard.source();
      replaying.add(shard.local());
      shards.replay(
          shard,
          context.stamp(),
          Completion.of(
              status -> {
                replaying.remove(shard.local());
                if (task == destination.task()) {
                  replayed.put(shard.local(), status);
                  failures.compute(shard.local(), (id, _) -> status.corrupt() ? differs(id) : null);
                  if (hasReplayed(shard)) {
                    sweep();
                  }
                }
              },
              error -> {
                replaying.remove(shard.local());
                failures.put(shard.local(), String.valueOf(error.getMessage()));
              }));
    }
  }

  private String differs(long shard) {
    return "the copy of "
        + context.map().nameOfShard(shard)
        + " differs from its source, and has the alarm CORRUPT";
  }

  /// One attempt at the work of a phase. It ends with true if the next one should follow at once.
  private final class Step implements Completion<Boolean> {
    private final DestinationState destination;
    private final long stamp = context.stamp();
    private final List<DestinationShard> live =
        copies.liveShards().stream()
            .filter(each -> context.map().shard(each.local()) != null)
            .toList();
    private final List<Long> ids = live.stream().map(DestinationShard::local).toList();

    /// The users of the default shard also protect all other keyspaces.
    private final boolean hasUsers =
        copies.pair().complete()
            || live.stream()
                .anyMatch(each -> each.local() == ShardMap.DEFAULT_SHARD && hasReplayed(each));

    Step(DestinationState destination) {
      this.destination = destination;
    }

    void run() {
      switch (destination.phase()) {
        case IDLE -> done(false);
        case COPYING -> follow();
        case DRAINING -> examine();
        case SETTLING -> shards.submit(ids, role(ShardRole.STANDBY), after(_ -> load()));
        case OPENING -> closeReplaced();
        case CANCELLING -> end();
      }
    }

    private JournalCommand role(ShardRole role) {
      return JournalCommand.SetRole.withoutBump(role, stamp);
    }

    private void follow() {
      long shape = copies.shape();
      if (destination.plan() != null || shape == publishedShape) {
        done(false);
      } else {
        boolean complete = live.stream().allMatch(this::isLoaded);
        publish(() -> {
          publishedShape = complete ? shape : -1;
          done(false);
        });
      }
    }

    private void publish(Runnable then) {
      changeMap(
          keyspaces::retire,
          () -> changeMap(draft -> keyspaces.publish(draft, this::isLoaded), then));
    }

    private boolean isLoaded(DestinationShard shard) {
      var status = replayed.get(shard.local());
      return destination.phase() == Phase.OPENING
          || (hasUsers && (hasReplayed(shard) || (status != null && status.position() > 0)));
    }

    /// Continues if all `parts` are at the cut.
    private void reach(
        List<DestinationShard> parts, Consumer<Map<DestinationShard, JournalStatus>> then) {
      FanOut.<DestinationShard, JournalStatus>all(
          parts,
          (shard, each) -> shards.replay(shard, stamp, each),
          after(found -> {
            if (found.entrySet().stream()
                .allMatch(each -> each.getValue().replayed() >= each.getKey().items())) {
              then.accept(found);
            } else {
              done(false);
            }
          }));
    }

    /// Brings the hidden shards of a restore into their final state.
    private void examine() {
      var hidden =
          live.stream().map(trial::substitute).filter(each -> !TrialCopy.isDefault(each)).toList();
      shards.submit(
          hidden.stream().map(DestinationShard::local).toList(),
          role(ShardRole.STANDBY),
          after(_ -> reach(hidden, this::drain)));
    }

    private void drain(Map<DestinationShard, JournalStatus> hidden) {
      var corrupt =
          hidden.entrySet().stream().filter(each -> each.getValue().corrupt()).findFirst();
      if (corrupt.isPresent()) {
        var name =
            context.map().nameOfShard(corrupt.get().getKey().local()).replaceFirst("~[\\w.-]*", "");
        store(
            destination.cancel(
                "the copy of "
                    + name
                    + " differs from its source. Nothing was replaced. Restore an earlier --time or another --backup"));
      } else if (hidden.size() == live.size() && IntentEnding.isDue(hidden)) {
        endIntents(hidden, restoreFloor());
      } else if (!ids.contains(ShardMap.DEFAULT_SHARD)) {
        decide(restoreFloor());
      } else if (context.keyspaces().awaitsBackups(copyingNanos)) {
        done(false);
      } else {
        shards.submit(
            ShardMap.DEFAULT_SHARD,
            role(ShardRole.DRAINING),
            after(status -> {
              if (status.isDrained()) {
                decide(above(status, restoreFloor()));
              } else {
                done(false);
              }
            }));
      }
    }

    private static long above(JournalStatus replaced, long floor) {
      return Math.max(floor, Math.max(replaced.position(), replaced.revision()) + 2);
    }

    /// The commit point of a restore. Clients may have written since its start.
    private void decide(long floor) {
      var scope = Objects.requireNonNull(destination.plan()).scope();
      context.latest(
          this,
          () -> {
            boolean loses =
                scope == RestoreDestination.Scope.EMPTY_CLUSTER
                    ? !context.isEmpty()
                    : scope == RestoreDestination.Scope.NEW_KEYSPACES
                        && !keyspaces.replaced(context.map()).isEmpty();
            if (loses) {
              store(
                  destination.cancel(
                      "clients have written to its target meanwhile. Nothing was replaced"));
            } else {
              requireCurrent();
              protection.protect(
                  stamp,
                  Completion.of(
                      notes -> confirmUsers(() -> commit(floor, notes)), this::cancelIfRefused));
            }
          });
    }

    private void confirmUsers(Runnable then) {
      if (!trial.exists() || hasAuthentication()) {
        then.run();
        return;
      }
      shards.users(
          trial.shard(),
          after(users -> {
            if (users.enabled()) {
              context.users().await(then, this::cancelIfRefused);
            } else {
              then.run();
            }
          }));
    }

    private boolean hasAuthentication() {
      return context.shards().cluster().auth().enabled();
    }

    /// Members admit clients without a login for a moment after `default` has its new users.
    private void awaitUsers(Runnable then) {
      if (destination.plan() != null
          && ids.contains(ShardMap.DEFAULT_SHARD)
          && hasAuthentication()) {
        context.users().afterLeases(then);
      } else {
        then.run();
      }
    }

    private void commit(long floor, List<String> notes) {
      var decision = new RestoreDecision(destination.task(), trial.exists(), notes);
      store(
          destination.settle(floor),
          context.ids().isKnown() ? List.of(ClusterCopies.row(decision)) : List.of());
    }

    private void cancelIfRefused(ConcordException error) {
      if (error.code() == ErrorCode.AUTH_UNCONFIRMED) {
        store(
            destination.cancel(
                String.valueOf(error.getMessage())
                    .replace(
                        error.code().message(),
                        "nothing was replaced, because the backup would turn authentication on")));
      } else if (error.code() == ErrorCode.RESTORE_REFUSED
          || error.code() == ErrorCode.REQUEST_TOO_LARGE) {
        store(
            destination.cancel(
                String.valueOf(error.getMessage()).replace(error.code().message() + ": ", "")));
      } else {
        failed(error);
      }
    }

    /// The trial passes its users to `default`, and frees its memory and disk for the load.
    private void load() {
      if (!trial.exists()) {
        reach(live, this::settle);
        return;
      }
      shards.users(
          trial.shard(),
          after(users ->
              shards.submit(
                  ShardMap.DEFAULT_SHARD,
                  new JournalCommand.SetUsers(stamp, users),
                  after(_ -> changeMap(trial::drop, () -> done(true))))));
    }

    private void settle(Map<DestinationShard, JournalStatus> found) {
      if (IntentEnding.isDue(found)) {
        endIntents(found, destination.floor());
      } else {
        store(
            destination.open(
                found.entrySet().stream()
                    .filter(each -> each.getValue().corrupt())
                    .map(each ->
                        differs(each.getKey().local())
                            + ". It was too late to cancel. Disarm the alarm, and restore another backup")
                    .findFirst()
                    .orElse("")));
      }
    }

    /// An earlier restore may have bumped the revisions beyond the current time.
    private long restoreFloor() {
      var plan = destination.plan();
      var request = plan == null ? null : RestoreRequest.ofPlanId(plan.id());
      return ShardJournal.restoreFloor(request == null ? 0 : request.floor(), context.floor());
    }

    private boolean bumpsRevisions() {
      var plan = destination.plan();
      return plan == null || plan.bump();
    }

    private void endIntents(Map<DestinationShard, JournalStatus> found, long floor) {
      new IntentEnding(context, shards, stamp, destination.committed(), found)
          .run(bumpsRevisions() ? floor : 0, this);
    }

    /// A replaced keyspace may have lost its quorum, which must not stop a restore of the saved
    /// users.
    private void closeReplaced() {
      var map = context.map();
      var old =
          keyspaces.replaced(map).stream()
              .flatMap(each -> map.shardsOf(each.id()).stream())
              .map(ShardDescriptor::id)
              .toList();
      FanOut.<Long, JournalStatus>some(
          old,
          (id, each) -> shards.submit(id, role(ShardRole.DRAINING), each),
          after(found -> {
            long floor =
                found.values().stream()
                    .mapToLong(each -> above(each, destination.floor()))
                    .max()
                    .orElse(destination.floor());
            protection.refresh(stamp, found.keySet(), after(_ -> open(floor)));
          }));
    }

    private void open(long floor) {
      var command = new JournalCommand.SetRole(ShardRole.PRIMARY, stamp, floor, bumpsRevisions());
      shards.submit(
          ids,
          command,
          after(_ -> {
            context.env().reached("backup/opened");
            FanOut.<Long, JournalStatus>all(
                copies.shadowCopies().stream().filter(ids::contains).toList(),
                shards::closeCopy,
                after(_ -> publish(() -> awaitUsers(this::end))));
          }));
    }

    /// The default shard may have staged items that are not in the cut.
    private void end() {
      var reopen = new JournalCommand.SetRole(ShardRole.PRIMARY, stamp, context.floor(), false);
      shards.submit(
          ShardMap.DEFAULT_SHARD,
          reopen,
          after(_ ->
              changeMap(
                  draft -> {
                    keyspaces.discard(draft);
                    if (draft.map().version() > 0) {
                      draft.touch();
                    }
                  },
                  () -> store(destination.in(Phase.IDLE)))));
    }

    private void requireCurrent() {
      if (copies.destination().task() != destination.task()
          || copies.destination().phase() != destination.phase()) {
        throw new ConcordException(ErrorCode.COPY_OUTDATED);
      }
    }

    private void changeMap(Consumer<ShardMapDraft> edit, Runnable then) {
      context.changeMap(
          draft -> {
            requireCurrent();
            edit.accept(draft);
          },
          after(_ -> then.run()));
    }

    private void store(DestinationState next) {
      store(next, List.of());
    }

    private void store(DestinationState next, List<Row> more) {
      context.env().reached("backup/promotion");
      context.update(
          () -> {
            requireCurrent();
            var rows = new ArrayList<>(more);
            if (next.phase() == Phase.IDLE) {
              copies
                  .shards()
                  .values()
                  .forEach(each -> rows.add(ClusterCopies.deletion(ClusterCopies.row(each))));
              copies
                  .keyspaces()
                  .values()
                  .forEach(each -> rows.add(ClusterCopies.deletion(ClusterCopies.row(each))));
            }
            rows.add(ClusterCopies.row(next));
            return rows;
          },
          this);
    }

    @Override
    public void done(Boolean continues) {
      busy = false;
      problem = "";
      if (continues) {
        sweep();
      }
    }

    @Override
    public void failed(ConcordException error) {
      busy = false;
      problem = String.valueOf(error.getMessage());
    }
  }
}
