package io.concordkv.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Clock;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.OperationRules;
import io.concordkv.node.auth.UserSessions;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.RequestId;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.Entry;
import io.concordkv.raft.LogPosition;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.testkit.Gen;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Flush points do not depend on how entries arrive in batches, and every entry is in exactly one
/// apply batch.
final class ApplyBatchProperty {
  private static final int MAX_ENTRIES = 40;
  private static final int MAX_BYTES = 20_000;

  private static final OperationRules UNGUARDED =
      new OperationRules(new AuthStore(new UserSessions(new Stopped())), _ -> List.of());

  @Test
  void flush_points_do_not_depend_on_the_batches_of_entries() {
    Gen.check(
        100,
        gen -> {
          var log = log(gen);
          var ends = ends(log, new Gen(gen.seed() + 1));
          assertThat(ends(log, new Gen(gen.seed() + 2))).isEqualTo(ends);
          long before = 0;
          for (long end : ends) {
            assertThat(end - before).isBetween(1L, (long) MAX_ENTRIES);
            before = end;
          }
          assertThat((long) log.size() - before).isLessThan(MAX_ENTRIES);
        });
  }

  @Test
  void the_puts_of_a_turn_become_one_write_of_the_engine() {
    var put = new Operation.Put(Bytes.of("k"), Bytes.of("v"), 0, false, false, false);
    var log = new ArrayList<Entry>();
    for (int index = 1; index <= 1000; index++) {
      log.add(new Entry(index, 1, Entry.Kind.COMMAND, encode(new Command.Change(put))));
    }
    var start = new SnapshotMark(LogPosition.START, Configuration.of(List.of(1L)));

    var batch =
        new ApplyBatches(new FlushSchedule(10_000, 1 << 20), UNGUARDED).first(log, start, 1);

    assertThat(((ApplyBatch.Changes) batch).changes()).hasSameSizeAs(log);
  }

  private record Stopped() implements Clock {
    @Override
    public long nanos() {
      return 0;
    }

    @Override
    public Instant wall() {
      return Instant.EPOCH;
    }
  }

  private static List<Entry> log(Gen gen) {
    var log = new ArrayList<Entry>();
    for (int index = 1; index <= 400; index++) {
      var payload = gen.oneIn(10) ? Bytes.EMPTY : encode(command(gen));
      var kind = payload.isEmpty() ? Entry.Kind.NO_OP : Entry.Kind.COMMAND;
      log.add(new Entry(index, 1, kind, payload));
    }
    return log;
  }

  private static Command command(Gen gen) {
    var key = Bytes.of("k");
    return switch (gen.weighted(60, 5, 5, 5, 3, 3)) {
      case 0 -> new Command.Change(new Operation.Put(key, gen.bytes(2000), 0, false, false, false));
      case 1 -> new Command.Change(new Operation.DeleteRange(Span.prefix(key), false));
      case 2 -> new Command.Change(new Mutation.RevokeLease(1));
      case 3 -> new Command.Change(new Operation.DeleteRange(Span.of(key), false));
      case 4 -> new Command.SetFlushPoint();
      default -> new Command.Purge(new PurgeStep(7, 3, 0, 10));
    };
  }

  private static Bytes encode(Command command) {
    return EnvelopeCodec.encode(CommandEnvelope.of(1, new RequestId(1, 1, 1), 0, command));
  }

  /// Applies the log in random batches from `gen`.
  private static List<Long> ends(List<Entry> log, Gen gen) {
    var ends = new ArrayList<Long>();
    var flushSchedule = new FlushSchedule(MAX_ENTRIES, MAX_BYTES);
    var batches = new ApplyBatches(flushSchedule, UNGUARDED);
    var at = new SnapshotMark(LogPosition.START, Configuration.of(List.of(1L)));
    int from = 0;
    while (from < log.size()) {
      int to = Math.min(log.size(), from + gen.between(1, 100));
      var batch = log.subList(from, to);
      int place = 0;
      while (place < batch.size()) {
        var end = batches.first(batch.subList(place, batch.size()), at, 1).end();
        assertThat(end.index()).isGreaterThan(at.last().index());
        place += (int) (end.index() - at.last().index());
        assertThat(end.position().last()).isEqualTo(batch.get(place - 1).position());
        at = end.position();
        // The size of a large change depends only on the change and on the state before it.
        boolean ended =
            end.rotation() == ApplyBatch.Rotation.BY_SIZE
                ? flushSchedule.add(end.index() * 37 % 3000)
                : end.rotation() == ApplyBatch.Rotation.YES;
        if (ended) {
          flushSchedule.reset();
          ends.add(at.last().index());
        }
      }
      from = to;
    }
    return ends;
  }
}
