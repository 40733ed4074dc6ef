package io.concordkv.node.copy;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Timer;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.JournalKeys;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.shard.ShardStateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// Proposes the staged items of a shard up to the cut, at its leader. On the loop.
///
/// A command carries its items or names one piece, so each entry remains one write of the engine.
/// The leader only counts the pieces that continue a base, since each replica reads them anyway.
/// After a failure, the replay rests until the next request.
final class StagedReplay {
  private static final Duration PATIENCE = Duration.ofSeconds(1);
  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final int MAX_COMMANDS = 256;

  /// Pieces share a write of the log. Other entries of the shard wait until they are loaded.
  private static final int MAX_PIECES = 8;

  private final ShardContext shard;
  private final ShardJournal journal;
  private final JournalReads reads;

  /// The stamp of the newest cut. An older cut does not change the limit.
  private long stamp;

  /// The number of staged items that the cut includes.
  private long limit;

  /// Whether items are being read or proposed.
  private boolean running;

  /// The caller that waits for the replay, or null.
  private @Nullable Runnable waiting;

  /// The timer that responds to that caller if the replay takes long, or null.
  private @Nullable Timer timer;

  /// The number of proposals without a result.
  private int proposed;

  /// Whether a proposal of this round was refused for overload.
  private boolean overloaded;

  StagedReplay(ShardContext shard, JournalReads reads) {
    this.shard = shard;
    this.reads = reads;
    journal = shard.state().journal();
  }

  /// Replays the items before the number `items`. `then` runs when that ends or takes long.
  void run(long cutStamp, long items, Runnable then) {
    if (cutStamp >= journal.stamp() && items > journal.staged() && shard.leadsAfterRecovery()) {
      throw CopyErrors.of(
          ErrorCode.STANDBY_REFUSED,
          "shard %d has lost a part of its copy in an unsafe recovery. Cancel the restore, or set up a new standby with empty directories"
              .formatted(shard.group()));
    }
    answer();
    waiting = then;
    timer = shard.env().loop().afterOrAtEnd(PATIENCE, this::answer);
    if (cutStamp >= stamp) {
      stamp = cutStamp;
      limit = items;
    }
    if (!running) {
      next();
    }
  }

  private void next() {
    long first = journal.replayed();
    long seen = journal.stamp();
    running = journal.role() == ShardRole.STANDBY && stamp >= seen && first < limit;
    if (!running) {
      answer();
      return;
    }
    var range = JournalKeys.staged(first, limit);
    Runnable withItems =
        () ->
            this.<List<JournalItem>>read(
                seen,
                reply -> reads.items(range, reply),
                items -> propose(first, commands(first, items)));
    if (!journal.isLoading() || !namesPieces()) {
      withItems.run();
      return;
    }
    this.<Integer>read(
        seen,
        reply -> reads.countPieces(range, shard.env().limit("copy/pieces", MAX_PIECES, 2), reply),
        pieces -> {
          if (pieces == 0) {
            withItems.run();
          } else {
            propose(
                first,
                LongStream.range(first, first + pieces)
                    .<JournalCommand>mapToObj(JournalCommand.LoadPiece::new)
                    .toList());
          }
        });
  }

  /// Starts again if another job has changed the staged items since the stamp `seen`.
  private <T> void read(long seen, Consumer<Completion<T>> reading, Consumer<T> then) {
    var reply =
        Completion.<T>of(
            result -> {
              if (journal.stamp() == seen) {
                then.accept(result);
              } else {
                next();
              }
            },
            _ -> running = false);
    CallPayloads.attempt(reply, () -> reading.accept(reply));
  }

  private void propose(long first, List<JournalCommand> commands) {
    proposed = 1;
    overloaded = false;
    for (int i = 0; i < commands.size() && !overloaded; i++) {
      proposed++;
      shard
          .writes()
          .submitAsLeader(
              commands.get(i),
              () -> ended(first),
              error -> {
                overloaded |= error.code() == ErrorCode.TOO_MANY_REQUESTS;
                ended(first);
              });
    }
    ended(first);
  }

  private List<JournalCommand> commands(long first, List<JournalItem> items) {
    var commands = new ArrayList<JournalCommand>();
    for (int from = 0;
        from < items.size()
            && commands.size() < shard.env().limit("copy/commands", MAX_COMMANDS, 3); ) {
      int to = from;
      while (to < items.size() && isSmall(items.get(to))) {
        to++;
      }
      to = Math.max(to, from + 1);
      commands.add(
          items.get(from) instanceof JournalItem.BasePiece && namesPieces()
              ? new JournalCommand.LoadPiece(first + from)
              : new JournalCommand.Replay(first + from, items.subList(from, to)));
      from = to;
    }
    return commands;
  }

  private boolean namesPieces() {
    return shard.state().tables().uses(ClusterFeature.HISTORIES);
  }

  private static boolean isSmall(JournalItem item) {
    return item instanceof JournalItem.Change record
        && EnvelopeCodec.decodeBare(record.command()) instanceof Command.Change(var change)
        && !ShardStateMachine.mayChangeMany(change);
  }

  private void ended(long first) {
    if (--proposed == 0) {
      boolean advanced = journal.replayed() > first;
      running = advanced || overloaded;
      if (advanced) {
        shard.env().loop().post(this::next);
      } else if (overloaded) {
        shard.env().loop().after(PAUSE, this::next);
      }
    }
  }

  private void answer() {
    var then = waiting;
    waiting = null;
    if (then != null && timer != null) {
      timer.cancel();
      then.run();
    }
  }
}
