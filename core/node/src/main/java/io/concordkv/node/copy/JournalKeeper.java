package io.concordkv.node.copy;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.command.TransactionCodec;
import io.concordkv.node.journal.BaseRows;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.maintenance.StorageQuota;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.txn.TransactionId;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Serves the [ShardCalls] for one replica, and trims its journal while it leads. On the loop.
public final class JournalKeeper implements ShardComponent {
  private static final int MAX_SETTLED = 256;

  /// A standby keeps idempotency keys for one to two of these periods.
  private static final Duration OUTCOME_PERIOD = Duration.ofMinutes(15);

  private final ShardContext shard;
  private final ShardStateMachine state;
  private final ShardJournal journal;
  private final StorageQuota quota;
  private final JournalReads reads;
  private final StagedReplay replay;

  /// Whether a command about the journal is in the log. At most one is.
  private boolean trimming;

  /// The applied index at the last removal of outcomes. The next one removes those up to it.
  private long outcomeIndex;

  /// The time of that removal.
  private long outcomeNanos;

  /// @param damaged begins the repair of the state
  public JournalKeeper(ShardContext shard, StorageQuota quota, Consumer<CorruptionError> damaged) {
    this.shard = shard;
    this.quota = quota;
    state = shard.state();
    journal = state.journal();
    reads = new JournalReads(shard, damaged);
    replay = new StagedReplay(shard, reads);
    outcomeNanos = shard.env().clock().nanos();
  }

  /// The member that leads the shard, or 0 if it is unknown.
  long leader() {
    return shard.writes().steps().leadership().leader();
  }

  boolean leads() {
    return shard.writes().steps().leadership().here();
  }

  long id() {
    return shard.group();
  }

  /// Whether the clients of this shard use etcd.
  boolean isShadow() {
    return state.tables().shadow().refusal() != null;
  }

  ShardJournal journal() {
    return journal;
  }

  void serve(MemberCall call, ByteReader in, Completion<Bytes> reply) {
    if (call == MemberCall.BASE && in.flag()) {
      reads.continueBase(in.rest(), reply);
    } else if (!leads()) {
      reply.failed(new ConcordException(ErrorCode.NOT_LEADER));
    } else {
      shard
          .reads()
          .await(
              Reply.from(_ -> {}, reply::failed),
              () -> CallPayloads.attempt(reply, () -> serveLatest(call, in, reply)));
    }
  }

  private void serveLatest(MemberCall call, ByteReader in, Completion<Bytes> reply) {
    Runnable status = () -> reply.done(CallPayloads.encode(JournalStatus.of(state)::write));
    switch (call) {
      case STATUS -> status.run();
      case COMMAND -> submit(admitted(JournalCommand.read(in)), reply, status);
      case RECORDS -> recording(in.varint(), reply, () -> reads.records(in.varint(), reply));
      case BASE -> recording(in.varint(), reply, () -> reads.beginBase(reply));
      case REPLAY -> replay.run(in.varint(), in.varint(), status);
      case CLOSE_COPY -> closeCopy(reply, status);
      case USERS -> reply.done(CallPayloads.encode(state.auth().copy()::encode));
      case DECIDED -> {
        var ids =
            Stream.concat(
                state.transactions().records().stream(), state.transactions().copies().stream());
        reply.done(new ByteWriter().list(ids.toList(), TransactionCodec::writeId).finish());
      }
      case SETTLE ->
          settle(
              in.varint(),
              new LinkedHashSet<>(in.list(TransactionCodec::readId)),
              reply.after(_ -> status.run()));
      case CONTENT_HASH -> reads.contentHash(in.varint(), reply);
      case HASH -> reads.hash(in.varint(), reply);
      case LED_POSITIONS, PAIR_STATUS, INCARNATION ->
          throw new ConcordException(ErrorCode.BAD_JOURNAL_CALL);
    }
  }

  private JournalCommand admitted(JournalCommand command) {
    if (command instanceof JournalCommand.Stage stage) {
      long diskBytes = 0;
      long memoryBytes = 0;
      for (var item : stage.items()) {
        diskBytes += item.sizeBytes();
        if (item instanceof JournalItem.BasePiece piece && piece.number() == 0) {
          memoryBytes +=
              BaseRows.memoryBytes(piece) - state.store().residentBytes() - journal.loadingBytes();
        }
      }
      var refusal = quota.copyRefusal(diskBytes, memoryBytes);
      if (refusal != null) {
        throw refusal;
      }
    }
    return command;
  }

  /// `then` runs as a task of its own, outside the application of the log.
  private void submit(Command command, Completion<?> reply, Runnable then) {
    shard
        .writes()
        .submitAsLeader(
            command,
            () -> shard.env().loop().post(() -> CallPayloads.attempt(reply, then)),
            reply::failed);
  }

  private void closeCopy(Completion<?> reply, Runnable then) {
    if (isShadow()) {
      then.run();
    } else {
      long nowMillis = shard.env().clock().wall().toEpochMilli();
      submit(state.tables().shadow().closeCopy(nowMillis), reply, then);
    }
  }

  private void recording(long stamp, Completion<?> reply, Runnable then) {
    if (journal.isRecording() || journal.role() == ShardRole.STANDBY) {
      then.run();
    } else {
      submit(new JournalCommand.Recording(true, stamp), reply, then);
    }
  }

  private void settle(
      long stamp, Set<TransactionId> committed, Completion<Map<TransactionId, Boolean>> reply) {
    FanOut.all(
        state.transactions().intents().stream()
            .limit(shard.env().limit("copy/settled", MAX_SETTLED, 2))
            .toList(),
        (id, each) ->
            submit(
                new JournalCommand.Settle(stamp, id, committed.contains(id)),
                each,
                () -> each.done(true)),
        reply);
  }

  /// Deletes the records that no reader needs, and the oldest ones of a journal that is too large.
  ///
  /// @param overflow gets the id of the shard if it deletes records that a reader needs
  void trim(CopyContext cluster, boolean diskIsTight, Consumer<Long> overflow) {
    if (!trimming && leads() && hasMissedStart(cluster)) {
      maintain(new JournalCommand.Recording(true, cluster.stamp()));
    }
    if (trimming || !journal.isRecording() || !leads()) {
      return;
    }
    var readers = cluster.copies().readers().values();
    long read =
        readers.stream().mapToLong(each -> each.durable().of(shard.group())).min().orElse(0);
    long limit = shard.config().background().journalBytes();
    boolean full =
        journal.bytes()
            > (diskIsTight ? Math.min(limit, ShardStateMachine.MAX_CHUNK_BYTES) : limit);
    // By its last record, a reader checks that it continues the same changes.
    long upTo = Math.min(journal.position(), full ? read : read - 1);
    if (full && upTo <= journal.trimmed()) {
      upTo = journal.trimmed() + Math.ceilDiv(journal.position() - journal.trimmed(), 4);
      overflow.accept(shard.group());
    }
    boolean stops = readers.isEmpty() && cluster.stamp() > journal.recordingStamp();
    if (stops || upTo > journal.trimmed()) {
      maintain(
          stops
              ? new JournalCommand.Recording(false, cluster.stamp())
              : new JournalCommand.Trim(upTo));
    }
  }

  /// After an unsafe recovery, a reader may be ahead. It would ask for nothing.
  private boolean hasMissedStart(CopyContext cluster) {
    return journal.position() == 0
        && journal.role() == ShardRole.PRIMARY
        && cluster.copies().readers().values().stream()
            .anyMatch(each -> each.durable().of(shard.group()) > 0);
  }

  private void maintain(JournalCommand command) {
    trimming = true;
    shard.writes().submitAsLeader(command, () -> trimming = false, _ -> trimming = false);
  }

  @Override
  public void sweep() {
    reads.sweep();
    if (journal.role() == ShardRole.STANDBY
        && shard.env().clock().nanos() - outcomeNanos > OUTCOME_PERIOD.toNanos()) {
      if (leads() && state.transactions().hasOutcomes()) {
        var _ =
            shard
                .writes()
                .steps()
                .propose(new Command.Forget(List.of(), outcomeIndex), Principal.CLUSTER, _ -> {});
      }
      outcomeNanos = shard.env().clock().nanos();
      outcomeIndex = state.applied().last().index();
    }
  }

  @Override
  public void stop() {
    reads.stop();
  }
}
