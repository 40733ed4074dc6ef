package io.concordkv.node.copy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Timer;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.cluster.ShardNotes;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.table.Member;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Carries each [MemberCall] to the leader of a shard or to one member, and repeats it until it has
/// a response. On the loop.
final class MemberExchange {
  /// Serves a call on this member.
  interface Handler {
    void serve(long shard, MemberCall call, ByteReader request, Completion<Bytes> reply);
  }

  /// In place of a member: the leader of the shard.
  static final long LEADER = 0;

  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final int SILENT_ATTEMPTS = 5;
  private static final int MAX_OPEN = 4096;

  private final CopyContext context;
  private final Transport transport;
  private final LongFunction<@Nullable JournalKeeper> keepers;
  private final Handler handler;
  private final TreeMap<Long, Open> open = new TreeMap<>();

  /// The members that have responded last, for shards without a replica here.
  private final ShardNotes<Long> learned;

  /// The number of the last request. It starts at a random value, so that no late response matches.
  private long numbers;

  private boolean closed;

  private record Request(long number, long member, long shard, MemberCall call, Bytes payload) {}

  private static final class Open {
    final Request request;
    final long endNanos;
    final Completion<Bytes> reply;

    /// The timer of the next attempt, or null before the first one.
    @Nullable Timer timer;

    /// The number of attempts to reach the leader, which selects the next member to try.
    int attempts;

    Open(Request request, long endNanos, Completion<Bytes> reply) {
      this.request = request;
      this.endNanos = endNanos;
      this.reply = reply;
    }

    void cancelTimer() {
      if (timer != null) {
        timer.cancel();
      }
    }
  }

  MemberExchange(
      CopyContext context,
      Transport transport,
      LongFunction<@Nullable JournalKeeper> keepers,
      Handler handler) {
    this.context = context;
    learned = new ShardNotes<>(id -> context.map().wasDropped(id));
    this.transport = transport;
    this.keepers = keepers;
    this.handler = handler;
    // The wall clock keeps late responses to an earlier process apart, even if the numbers repeat.
    numbers = context.env().random("journal-calls").nextLong() + context.floor();
  }

  boolean reaches(long member) {
    return member == context.self() || transport.connected(member);
  }

  void send(long member, long shard, MemberCall call, Bytes payload, Completion<Bytes> reply) {
    if (closed || open.size() == MAX_OPEN) {
      reply.failed(new ConcordException(closed ? ErrorCode.STOPPED : ErrorCode.TOO_MANY_REQUESTS));
      return;
    }
    var request = new Request(++numbers, member, shard, call, payload);
    var sent = new Open(request, context.env().clock().nanos() + call.timeout().toNanos(), reply);
    open.put(request.number, sent);
    attempt(sent);
  }

  private void attempt(Open sent) {
    var request = sent.request;
    if (context.map().wasDropped(request.shard)) {
      end(sent).failed(new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND));
      return;
    } else if (context.env().clock().nanos() - sent.endNanos >= 0) {
      var name = context.map().nameOfShard(request.shard);
      end(sent)
          .failed(
              CopyErrors.of(
                  ErrorCode.TIMEOUT,
                  "no leader of shard " + request.shard + " (" + name + ") has responded"));
      return;
    }
    long to = request.member == LEADER ? leader(request.shard, sent.attempts++) : request.member;
    if (to == LEADER || !reaches(to)) {
      repeat(sent, PAUSE);
      return;
    }
    repeat(sent, request.call.timeout().dividedBy(SILENT_ATTEMPTS));
    var out =
        new ByteWriter(request.payload.length() + 32).u64(request.number).text(request.call.name());
    deliver(to, FrameKind.JOURNAL_CALL, request.shard, out.raw(request.payload));
  }

  private long leader(long shard, int attempts) {
    var here = keepers.apply(shard);
    if (here != null && here.leader() != 0) {
      return here.leader();
    } else if (attempts == 0 && learned.get(shard) != null) {
      return learned.getOrDefault(shard, LEADER);
    }
    var members = context.shards().cluster().members();
    var descriptor = context.map().shard(shard);
    // The replicas may still be on their way to the placement.
    var nodes =
        descriptor != null && attempts < descriptor.placement().size()
            ? descriptor.placement()
            : members.stream().map(Member::id).toList();
    return nodes.isEmpty() ? LEADER : nodes.get(attempts % nodes.size());
  }

  private void repeat(Open sent, Duration pause) {
    sent.cancelTimer();
    sent.timer = context.env().loop().after(pause, () -> attempt(sent));
  }

  private Completion<Bytes> end(Open sent) {
    sent.cancelTimer();
    open.remove(sent.request.number);
    learned.remove(sent.request.shard);
    return sent.reply;
  }

  private void deliver(long to, FrameKind kind, long shard, ByteWriter payload) {
    var frame = new Frame(Lane.DATA, shard, kind.number(), payload.finish());
    if (to == context.self()) {
      context.env().loop().post(() -> receive(to, frame));
    } else if (!closed) {
      transport.send(to, frame);
    }
  }

  void receive(long from, Frame frame) {
    if (closed) {
      return;
    }
    var in = new ByteReader(frame.payload());
    long number = in.u64();
    if (FrameKind.JOURNAL_ANSWER.matches(frame)) {
      answered(from, number, in.text(), in.rest());
      return;
    }
    BiConsumer<String, Bytes> answer =
        (error, payload) ->
            deliver(
                from,
                FrameKind.JOURNAL_ANSWER,
                frame.group(),
                new ByteWriter(payload.length() + 32).u64(number).text(error).raw(payload));
    var reply =
        Completion.<Bytes>of(
            payload -> answer.accept("", payload),
            error ->
                answer.accept(error.code().name(), Bytes.of(String.valueOf(error.getMessage()))));
    var name = in.text();
    Stream.of(MemberCall.values())
        .filter(call -> call.name().equals(name))
        .forEach(call ->
            CallPayloads.attempt(reply, () -> handler.serve(frame.group(), call, in, reply)));
  }

  private void answered(long from, long number, String error, Bytes payload) {
    var sent = open.get(number);
    if (sent == null) {
      return;
    } else if (error.isEmpty()) {
      var reply = end(sent);
      if (keepers.apply(sent.request.shard) == null) {
        learned.put(sent.request.shard, from);
      }
      reply.done(payload);
      return;
    }
    var code =
        Stream.of(ErrorCode.values())
            .filter(each -> each.name().equals(error))
            .findFirst()
            .orElse(ErrorCode.TIMEOUT);
    if (code == ErrorCode.NOT_LEADER
        || code == ErrorCode.STOPPED
        || code == ErrorCode.TOO_MANY_REQUESTS) {
      repeat(sent, PAUSE);
    } else {
      end(sent).failed(new ConcordException(code, payload.toUtf8()));
    }
  }

  void close() {
    closed = true;
    List.copyOf(open.values())
        .forEach(sent -> end(sent).failed(new ConcordException(ErrorCode.STOPPED)));
  }
}
