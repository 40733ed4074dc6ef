package io.concordkv.node.keyed;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.env.Workers;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.command.WriteKey;
import io.concordkv.node.intent.HeldBinding;
import io.concordkv.node.intent.WriteResult;
import io.concordkv.node.intent.WriteResults;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.requests.KeyedSubmission;
import io.concordkv.node.requests.KeyspaceReads;
import io.concordkv.node.requests.RequestAdmission;
import io.concordkv.node.requests.RequestGuard;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.shard.StateReads;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Executes the puts, deletions and guarded commits that have an idempotency key. On the loop.
///
/// 1. If this replica has the result of the key, it responds without the log.
/// 2. Otherwise the write enters the log with its key. Each replica looks the key up when it
///    applies the entry, and stores the result with the changes.
/// 3. If the log had an earlier copy, this member responds as in step 1.
///
/// Invariants:
/// - All copies together take effect at most once, whether or not they are marked as resent.
/// - A resent write is executed only if its shard has all results since its first request. So the
///   entry names the highest log index that is older than that request.
/// - A repeated response needs the same user, the same request, and its permissions.
/// - Only the log decides about a [HeldBinding], because this replica may lack its latest holders.
///
/// A cluster with data from before format 13 refuses all keyed writes until its finalization, which
/// counts as a gap in the results of all shards.
public final class KeyedWrites implements KeyedSubmission {
  /// The age of a request lacks its waits in proxies and queues.
  static final Duration AGE_MARGIN = Duration.ofSeconds(15);

  /// Errors that do not deny the write.
  private static final Set<ErrorCode> UNDECIDED =
      EnumSet.of(
          ErrorCode.TIMEOUT, ErrorCode.CANCELED, ErrorCode.STOPPED, ErrorCode.SHARD_IS_SPLIT);

  private static final Mutation NO_CHANGE =
      new Operation.GuardedCommit(List.of(), List.of(), List.of());

  private final ShardContext shard;
  private final FeatureLevels levels;
  private final RequestGuard guard;
  private final RequestAdmission admission;
  private final KeyspaceReads reads;
  private final ResultRetention retention;
  private final Supplier<KeyedWrites> cluster;
  private final boolean sharded;
  private final Consumer<CorruptionError> damaged;

  /// @param cluster returns the instance of shard 1
  /// @param sharded whether chosen keys are bound in their home shard before they get here
  public KeyedWrites(
      ShardContext shard,
      FeatureLevels levels,
      RequestGuard guard,
      RequestAdmission admission,
      KeyspaceReads reads,
      ResultRetention retention,
      Supplier<KeyedWrites> cluster,
      boolean sharded,
      Consumer<CorruptionError> damaged) {
    this.damaged = damaged;
    this.shard = shard;
    this.levels = levels;
    this.guard = guard;
    this.admission = admission;
    this.reads = reads;
    this.retention = retention;
    this.cluster = cluster;
    this.sharded = sharded;
  }

  private WriteResults results() {
    return shard.state().transactions().results();
  }

  @Override
  public void submit(Mutation write, IdempotencyKey key, Reply<Result> reply) {
    levels.await(
        ClusterFeature.KEYED_WRITES,
        () -> execute(write, key, reply),
        why -> {
          // Another member may still apply an earlier copy, so a resent write gets no definite
          // error.
          boolean refused =
              why.code() == ErrorCode.UPGRADE_NOT_FINALIZED
                  || why.code() == ErrorCode.MEMBERS_TOO_OLD;
          boolean resent = key.ageMillis() != IdempotencyKey.FIRST;
          reply.failed(refused && resent ? forgotten("the upgrade is not finalized") : why);
        });
  }

  private void execute(Mutation write, IdempotencyKey named, Reply<Result> reply) {
    var key = key(write, named, reply.caller().principal().name());
    // A full quota or an alarm must not hide the result.
    if (tryRepeat(write, named, key, results().find(key.id()), reply)) {
      return;
    }
    admission.submit(
        write,
        key,
        new RequestStep<>(
            reply,
            reply::done,
            error -> {
              if (error.code() == ErrorCode.ALREADY_COMMITTED) {
                repeat(write, named, key, results().find(key.id()), reply);
              } else if (error.code() == ErrorCode.IDEMPOTENCY_KEY_REUSED
                  && named.ageMillis() != IdempotencyKey.FIRST) {
                excludeEarlierRequests(key, error, reply);
              } else {
                failUnlessArchived(write, named, key, error, reply);
              }
            }));
  }

  /// Makes the binding of another write permanent. The client takes `reused` as definite, although
  /// its first request may still arrive after a release. After a timeout, it asks again.
  private void excludeEarlierRequests(WriteKey key, ConcordException reused, Reply<Result> reply) {
    var other = HeldBinding.of(results().find(key.id()));
    Runnable undecided = () -> reply.failed(new ConcordException(ErrorCode.TIMEOUT));
    if (other == null || other.fingerprint() == key.fingerprint()) {
      undecided.run();
      return;
    }
    admission.submit(
        NO_CHANGE,
        new WriteKey(key.id(), 0, other.fingerprint(), WriteKey.FIRST, null),
        new RequestStep<>(reply, _ -> reply.failed(reused), _ -> undecided.run()));
  }

  /// Returns false if `stored` does not decide about the write, or this shard must not respond.
  private boolean tryRepeat(
      Mutation write,
      IdempotencyKey named,
      WriteKey key,
      @Nullable WriteResult stored,
      Reply<Result> reply) {
    if (stored == null
        || HeldBinding.of(stored) != null
        || stored.sequence() < key.sequence()
        || shard.state().clientRefusal() != null
        || !shard.state().tables().split().serves()) {
      return false;
    }
    if (guard.enforced()) {
      var asCommit = new Operation.GuardedCommit(List.of(), List.of((Operation) write), List.of());
      guard.read(asCommit, reply, () -> repeat(write, named, key, stored, reply));
    } else {
      repeat(write, named, key, stored, reply);
    }
    return true;
  }

  /// Only the log looks into the archive, and a refused request may not have got there.
  private void failUnlessArchived(
      Mutation write,
      IdempotencyKey named,
      WriteKey key,
      ConcordException error,
      Reply<Result> reply) {
    var archive = results().archive();
    boolean first = !named.isChosen() && named.ageMillis() == IdempotencyKey.FIRST;
    if (first || archive.isEmpty() || UNDECIDED.contains(error.code())) {
      reply.failed(error);
      return;
    }
    var view = shard.state().engine().view();
    StateReads.run(
        shard.env(),
        Workers.Lane.READ,
        () -> {
          try (view) {
            return Optional.ofNullable(archive.find(view, key.id()));
          }
        },
        stored -> {
          if (!tryRepeat(write, named, key, stored.orElse(null), reply)) {
            reply.failed(error);
          }
        },
        damage -> {
          // The client asks again: another member, or this one after its repair.
          reply.failed(new ConcordException(ErrorCode.TIMEOUT));
          damaged.accept(damage);
        });
  }

  /// A slot is a random secret, so only its fingerprint names the user. A write then keeps its id
  /// if authentication is turned on between two of its requests.
  private WriteKey key(Mutation write, IdempotencyKey named, String user) {
    int bound = named.boundFingerprint();
    var id =
        named.isChosen()
            ? WriteId.chosen(user, named.name(), sharded && bound == 0)
            : WriteId.read(new ByteReader(named.name()));
    var holder = named.holder();
    if (holder != null) {
      // Only the shard of the write needs to know whether it may have lost a result.
      boolean releasable = levels.isFinalized(ClusterFeature.RESENT_OUTCOMES);
      return new WriteKey(id, 0, bound, WriteKey.FIRST, releasable ? holder : null);
    }
    return new WriteKey(
        id,
        named.sequence(),
        bound == 0 ? WriteKey.fingerprint(user, write) : bound,
        named.ageMillis() == IdempotencyKey.FIRST ? WriteKey.FIRST : keptAfter(named.ageMillis()),
        null);
  }

  private long keptAfter(long ageMillis) {
    var age = Duration.ofMillis(ageMillis);
    var first = cluster.get();
    var longest = age.plus(AGE_MARGIN);
    return age.compareTo(ResultRetention.WINDOW) > 0
            || first.results().clusterGap() > first.retention.olderThan(longest)
        ? -1
        : retention.olderThan(longest);
  }

  private void repeat(
      Mutation write,
      IdempotencyKey named,
      WriteKey key,
      @Nullable WriteResult stored,
      Reply<Result> reply) {
    if (stored == null || stored.sequence() != key.sequence()) {
      reply.failed(forgotten("its client has sent later writes"));
      return;
    } else if (stored.fingerprint() != key.fingerprint()) {
      // A client resends the same request, which may have been applied. Only its user can differ.
      reply.failed(
          named.isChosen() || named.ageMillis() == IdempotencyKey.FIRST
              ? new ConcordException(ErrorCode.IDEMPOTENCY_KEY_REUSED)
              : forgotten("another user or request has used its key"));
      return;
    }
    RepeatedAnswer answer;
    List<Operation> ranges;
    try {
      answer = new RepeatedAnswer((Operation) write, stored);
      ranges = answer.reads();
    } catch (ConcordException lost) {
      reply.failed(lost);
      return;
    } catch (CorruptionError otherShape) {
      // Two requests can have one fingerprint, and the details of one do not fit the other.
      reply.failed(new ConcordException(ErrorCode.IDEMPOTENCY_KEY_REUSED));
      return;
    }
    if (ranges.isEmpty()) {
      reply.done(answer.build(List.of()));
      return;
    }
    reads.commit(
        new Operation.GuardedCommit(List.of(), ranges, List.of()),
        true,
        new RequestStep<Result>(
            reply,
            read -> reply.done(answer.build(((Result.Committed) read).results())),
            error -> reply.failed(unread(answer, error.code()))));
  }

  /// The write was applied, so no error may say otherwise. After a timeout, the client asks again.
  private static ConcordException unread(RepeatedAnswer answer, ErrorCode code) {
    if (code == ErrorCode.COMPACTED) {
      return answer.lost("the values that it has read are compacted");
    }
    return new ConcordException(
        code == ErrorCode.ANSWER_TOO_LARGE ? ErrorCode.ANSWER_LEFT_OUT : ErrorCode.TIMEOUT);
  }

  private static ConcordException forgotten(String reason) {
    var code = ErrorCode.OUTCOME_FORGOTTEN;
    return new ConcordException(code, code.message() + ": " + reason);
  }
}
