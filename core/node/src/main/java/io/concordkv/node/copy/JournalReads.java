package io.concordkv.node.copy;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.journal.BaseRows;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.JournalKeys;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.shard.StateReads;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.View;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Reads the records, bases and staged items of a replica on workers, within the memory budget.
final class JournalReads {
  private static final int MAX_BASES = 8;
  private static final Duration BASE_PATIENCE = Duration.ofMinutes(1);

  /// The time for which the last piece can be read again.
  private static final Duration END_PATIENCE = Duration.ofSeconds(5);

  /// A response exists as rows, as items and as a frame.
  private static final int COPIES = 3;

  private final ShardContext shard;
  private final Env env;
  private final ShardStateMachine state;
  private final Consumer<CorruptionError> damaged;
  private final int chunkBytes;
  private final HashCalls hashes;
  private final TreeMap<Long, Base> bases = new TreeMap<>();
  private boolean stopped;

  /// A frozen state.
  private final class Base {
    final View view = state.engine().view();
    final long position = state.journal().position();
    final long revision = state.store().revision();

    /// Not before that of its last record, which may come from another clock.
    long millis = env.clock().wall().toEpochMilli();

    final long memoryBytes =
        state.store().residentBytes()
            + state.auth().memoryBytes()
            + state.transactions().memoryBytes();
    long endNanos = env.clock().nanos();

    /// The number of running reads, which keep this base open.
    int reading;
  }

  private record Piece(BaseRows.Page page, long recordMillis) {}

  private record BaseCursor(long member, long base, long piece, Bytes from) {}

  JournalReads(ShardContext shard, Consumer<CorruptionError> damaged) {
    this.shard = shard;
    this.damaged = damaged;
    env = shard.env();
    hashes = new HashCalls(shard, damaged);
    state = shard.state();
    chunkBytes = shard.config().background().snapshotChunkBytes();
  }

  /// The member that has the base of a cursor.
  static long memberOf(Bytes cursor) {
    return decode(cursor).member;
  }

  private static BaseCursor decode(Bytes cursor) {
    return CopyErrors.decode(
        cursor, in -> new BaseCursor(in.u64(), in.u64(), in.varint(), in.rest()));
  }

  private void requireState() {
    if (stopped || state.isInstalling() || shard.replica().lacksState()) {
      throw new ConcordException(ErrorCode.NOT_LEADER);
    }
  }

  private void requireSource() {
    requireState();
    if (state.journal().role() == ShardRole.STANDBY) {
      throw CopyErrors.of(ErrorCode.NOT_PRIMARY, "the shard receives a copy");
    }
  }

  void records(long after, Completion<Bytes> reply) {
    requireSource();
    long position = state.journal().position();
    boolean needsBase = after < state.journal().trimmed() || after > position;
    Completion<List<JournalItem>> answer =
        CallPayloads.encoding(
            (items, out) ->
                out.list(items, (w, item) -> item.write(w)).flag(needsBase).varint(position),
            reply);
    if (needsBase || after == position) {
      answer.done(List.of());
    } else {
      items(JournalKeys.records(after + 1, position + 1), answer);
    }
  }

  /// Reads the first items of `range`. Throws if that is impossible now.
  void items(KeyRange range, Completion<List<JournalItem>> reply) {
    requireState();
    work(
        Lane.READ,
        () -> {
          var view = state.engine().view();
          return () -> JournalKeys.read(view, range, chunkBytes);
        },
        reply);
  }

  /// Counts the pieces of a base at the start of `range`. Throws if that is impossible now.
  void countPieces(KeyRange range, int most, Completion<Integer> reply) {
    requireState();
    work(
        Lane.READ,
        () -> {
          var view = state.engine().view();
          return () -> JournalKeys.countPieces(view, range, most);
        },
        reply);
  }

  void hash(long revision, Completion<Bytes> reply) {
    requireState();
    work(
        Lane.BACKGROUND,
        () -> state.store().hash(revision),
        CallPayloads.encoding(ShardCalls::writeHash, reply));
  }

  void contentHash(long least, Completion<Bytes> reply) {
    requireSource();
    hashes.serve(least, reply);
  }

  void beginBase(Completion<Bytes> reply) {
    requireSource();
    if (bases.size() >= MAX_BASES) {
      bases.values().stream()
              .min((a, b) -> Long.signum(a.endNanos - b.endNanos))
              .orElseThrow()
              .endNanos =
          env.clock().nanos();
      sweep();
    }
    long id = new ByteReader(Bytes.wrap(env.entropy(8))).u64();
    bases.put(id, new Base());
    env.reached("backup/frozen");
    read(new BaseCursor(shard.self(), id, 0, Bytes.EMPTY), reply);
  }

  void continueBase(Bytes cursor, Completion<Bytes> reply) {
    read(decode(cursor), reply);
  }

  private void read(BaseCursor cursor, Completion<Bytes> reply) {
    var base = bases.get(cursor.base);
    if (base == null || stopped) {
      throw CopyErrors.of(ErrorCode.TIMEOUT, "the member no longer has the frozen state");
    }
    base.reading++;
    work(
        Lane.SCAN,
        () ->
            () ->
                new Piece(
                    BaseRows.read(
                        base.view,
                        base.position,
                        base.memoryBytes,
                        cursor.piece,
                        cursor.from,
                        chunkBytes),
                    cursor.piece == 0 ? JournalKeys.recordMillis(base.view, base.position) : 0),
        Completion.of(
            piece -> {
              var page = piece.page;
              base.millis = Math.max(base.millis, piece.recordMillis);
              base.reading--;
              base.endNanos =
                  env.clock().nanos()
                      + (page.next().isEmpty() ? END_PATIENCE : BASE_PATIENCE).toNanos();
              sweep();
              reply.done(encode(base, cursor, page));
            },
            error -> {
              base.reading--;
              sweep();
              reply.failed(error);
            }));
  }

  private static Bytes encode(Base base, BaseCursor cursor, BaseRows.Page page) {
    var out = new ByteWriter(page.piece().sizeBytes() + page.next().length() + 64);
    page.piece().write(out);
    out.bytes(
        new ByteWriter()
            .u64(cursor.member)
            .u64(cursor.base)
            .varint(cursor.piece + 1)
            .raw(page.next())
            .finish());
    if (page.next().isEmpty()) {
      new JournalItem.BaseEnd(
              base.position, base.millis, base.revision, cursor.piece + 1, ShardPositions.NONE)
          .write(out);
    }
    return out.finish();
  }

  /// @param freeze returns the work for a worker. It runs only if there is memory for the result
  private <T> void work(Lane lane, Supplier<Supplier<T>> freeze, Completion<T> reply) {
    var memory = env.memory();
    long bytes = Math.min((long) COPIES * chunkBytes, memory.guaranteedBytes(MemoryUse.ANSWERS));
    if (!memory.tryReserve(MemoryUse.ANSWERS, bytes)) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
      return;
    }
    var releasing =
        Completion.<T>of(
            result -> {
              memory.release(MemoryUse.ANSWERS, bytes);
              reply.done(result);
            },
            error -> {
              memory.release(MemoryUse.ANSWERS, bytes);
              reply.failed(error);
            });
    CallPayloads.attempt(
        releasing,
        () ->
            StateReads.run(
                env,
                lane,
                freeze.get(),
                releasing::done,
                damage -> {
                  if (!stopped) {
                    damaged.accept(damage);
                  }
                  releasing.failed(new ConcordException(ErrorCode.CORRUPT));
                }));
  }

  /// Ends the bases that nobody reads any more.
  void sweep() {
    if (bases.isEmpty()) {
      return;
    }
    for (var all = bases.values().iterator(); all.hasNext(); ) {
      var base = all.next();
      if (base.reading == 0 && (stopped || env.clock().nanos() - base.endNanos >= 0)) {
        base.view.close();
        all.remove();
      }
    }
  }

  void stop() {
    stopped = true;
    hashes.stop();
    sweep();
  }
}
