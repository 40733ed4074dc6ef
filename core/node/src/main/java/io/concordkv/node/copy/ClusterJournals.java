package io.concordkv.node.copy;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The entrance of a member for copies: serves each [ClusterCall] and each [MemberCall]. Any thread
/// may send; replies run on the loop.
public final class ClusterJournals implements ClusterLink, NodeComponent {
  /// Decodes a request, and returns the work for it. Both may throw a [ConcordException].
  public interface Handler {
    Runnable read(ByteReader request, Completion<Bytes> reply);
  }

  private final CopyContext context;
  private final LongFunction<@Nullable JournalKeeper> keepers;
  private final MemberExchange exchange;
  private final ShardCalls shards;
  private final SourceCalls source;
  private final DestinationDriver driver;
  private final ShadowMarks marks;
  private final RestoreProtection protection;
  private final Map<ClusterCall, Handler> handlers = new TreeMap<>();

  /// Returns this member's encoded status as a primary or a standby.
  private final Supplier<Bytes> pairStatus;

  /// A random id of this member's time as the leader.
  private Bytes incarnation = Bytes.EMPTY;

  /// The term for which that id was drawn, or -1.
  private long incarnationTerm = -1;

  private boolean closed;

  /// Gets a line for each journal that has been cut.
  private Consumer<String> warnings = _ -> {};

  /// The times of the warnings of the last minute, by shard.
  private final TreeMap<Long, Long> warnedNanos = new TreeMap<>();

  /// @param keepers returns the keeper of a shard's journal, or null if this member has no replica
  public ClusterJournals(
      CopyContext context,
      Transport transport,
      LongFunction<@Nullable JournalKeeper> keepers,
      Supplier<Bytes> pairStatus) {
    this.pairStatus = pairStatus;
    this.context = context;
    this.keepers = keepers;
    exchange = new MemberExchange(context, transport, keepers, this::serve);
    shards = new ShardCalls(exchange);
    marks = new ShadowMarks(context);
    var keyspaces = new CopiedKeyspaces(context);

    protection = new RestoreProtection(context, shards, keyspaces);
    driver = new DestinationDriver(context, shards, keyspaces, protection);

    source = new SourceCalls(context, exchange, shards);
    source.register(handlers);
    new DestinationCalls(context, shards, keyspaces, protection, driver).register(handlers);
  }

  public CopyContext context() {
    return context;
  }

  public ShardCalls shards() {
    return shards;
  }

  public DestinationDriver driver() {
    return driver;
  }

  /// Adds a call between primary and standby.
  public void register(ClusterCall call, Handler handler) {
    handlers.put(call, handler);
  }

  @Override
  public void send(ClusterCall call, Bytes request, Completion<Bytes> reply) {
    context
        .env()
        .loop()
        .post(() ->
            CallPayloads.attempt(
                reply,
                () -> {
                  var self = context.shards().cluster().member(context.self());
                  if (closed || (self != null && self.witness())) {
                    throw new ConcordException(
                        closed ? ErrorCode.STOPPED : ErrorCode.NOT_SUPPORTED_FOR_WITNESS);
                  }
                  var handler = Objects.requireNonNull(handlers.get(call));
                  context.latest(reply, CopyErrors.decode(request, in -> handler.read(in, reply)));
                }));
  }

  private void serve(long shard, MemberCall call, ByteReader request, Completion<Bytes> reply) {
    var keeper = keepers.apply(shard);
    if (call == MemberCall.LED_POSITIONS) {
      reply.done(CallPayloads.encode(ledPositions()::write));
    } else if (keeper == null) {
      reply.failed(new ConcordException(ErrorCode.NOT_LEADER));
    } else if (call == MemberCall.PAIR_STATUS && keeper.leads()) {
      context.latest(reply, () -> reply.done(pairStatus.get()));
    } else if (call == MemberCall.INCARNATION && keeper.leads()) {
      context.latest(reply, () -> reply.done(incarnation()));
    } else {
      keeper.serve(call, request, reply);
    }
  }

  /// A random number for this term of this leader. No disk has it.
  private Bytes incarnation() {
    if (!context.shards().leadsCluster()) {
      throw new ConcordException(ErrorCode.NOT_LEADER);
    }
    long term = context.shards().cluster().applied().last().term();
    if (term != incarnationTerm) {
      incarnationTerm = term;
      incarnation = Bytes.wrap(context.env().entropy(Long.BYTES));
    }
    return incarnation;
  }

  private ShardPositions ledPositions() {
    var positions = new TreeMap<Long, Long>();
    for (var shard : context.map().shards()) {
      var keeper = keepers.apply(shard.id());
      if (keeper != null && keeper.leads() && keeper.journal().role() != ShardRole.STANDBY) {
        positions.put(shard.id(), keeper.journal().position());
      }
    }
    return new ShardPositions(positions);
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.JOURNAL_CALL, FrameKind.JOURNAL_ANSWER);
  }

  @Override
  public void receive(long from, Frame frame) {
    exchange.receive(from, frame);
  }

  /// Does the periodic work. On the loop.
  ///
  /// @param due the replicas whose periodic work is due
  public void sweep(Stream<JournalKeeper> due, boolean diskIsTight) {
    due.forEach(keeper -> keeper.trim(context, diskIsTight, this::overflowed));
    source.expireReaders();
    driver.sweep();
  }

  /// Corrects the mark of a shadow in the shard map, if `replica` leads. The marks must exist
  /// before the first copy begins. On the loop.
  public void markShadow(JournalKeeper replica) {
    marks.sweep(replica);
  }

  /// Reports each shard whose journal overflows, at most once a minute. On the loop.
  public void observeOverflows(Consumer<String> observer) {
    warnings = observer;
  }

  private void overflowed(long shard) {
    long now = context.env().clock().nanos();
    warnedNanos.values().removeIf(nanos -> now - nanos > Duration.ofMinutes(1).toNanos());
    if (warnedNanos.putIfAbsent(shard, now) == null) {
      warnings.accept(
          "the journal of shard %d of keyspace %s exceeds --journal-bytes or the free disk, and drops unread changes. A backup or standby must copy the shard again: see `concord backup status` and `concord standby status`"
              .formatted(shard, context.map().nameOfShard(shard)));
    }
  }

  public void close() {
    closed = true;
    exchange.close();
  }
}
