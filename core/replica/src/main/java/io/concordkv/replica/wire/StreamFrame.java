package io.concordkv.replica.wire;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.raft.Message;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;

/// The frames between the two ends of a snapshot stream.
public sealed interface StreamFrame {
  int CHUNK = 32;
  int END = 33;
  int PROGRESS = 34;
  int OFFER = 35;
  int REQUEST = 36;

  /// The size of a digest.
  int DIGEST_BYTES = 32;

  StreamId stream();

  /// The id of a stream in a group. A term has one leader, which numbers its streams, so the later
  /// of two streams is always known. A stream that its receiver requested has no term; the receiver
  /// draws a random number.
  record StreamId(long term, long number) implements Comparable<StreamId> {
    public static StreamId requested(long drawn) {
      return new StreamId(0, drawn | Long.MIN_VALUE);
    }

    public boolean isRequested() {
      return number < 0;
    }

    @Override
    public int compareTo(StreamId other) {
      int byTerm = Long.compare(term, other.term);
      return byTerm != 0 ? byTerm : Long.compare(number, other.number);
    }
  }

  /// Part `sequence` of the stream, from 0 on.
  record Chunk(StreamId stream, long sequence, Bytes bytes) implements StreamFrame {}

  /// Offers a chunk by its name and digest, in case the receiver already has it.
  record Offer(StreamId stream, long sequence, Bytes name, Bytes digest) implements StreamFrame {}

  /// Requests the state of the receiver as stream `stream`. The state must contain all entries up
  /// to `needed`.
  record Request(StreamId stream, long needed) implements StreamFrame {}

  /// All `chunks` were sent. They form the state of `mark`.
  record End(StreamId stream, long chunks, SnapshotMark mark) implements StreamFrame {}

  /// From the receiver: it has all chunks below `next`.
  record Progress(StreamId stream, long next, State state) implements StreamFrame {}

  /// The state of the receiver; the codes are part of the format.
  enum State {
    GOING_ON(0),
    INSTALLED(1),
    /// The receiver has ended the stream: stop sending.
    FAILED(2),
    /// The receiver does not have the offered part `next`: send its content.
    WANTED(3);

    private final int code;

    State(int code) {
      this.code = code;
    }
  }

  default Frame encode(long group) {
    return switch (this) {
      case Chunk(var stream, var sequence, var bytes) -> {
        var out = start(stream, 48 + bytes.length()).varint(sequence).bytes(bytes);
        out.u32(out.crc(0));
        yield new Frame(Lane.BULK, group, CHUNK, out.finish());
      }
      case Offer(var stream, var sequence, var name, var digest) -> {
        var out = start(stream, 64 + name.length()).varint(sequence).bytes(name).raw(digest);
        out.u32(out.crc(0));
        yield new Frame(Lane.BULK, group, OFFER, out.finish());
      }
      case Request(var stream, var needed) ->
          new Frame(Lane.DATA, group, REQUEST, start(stream, 32).varint(needed).finish());
      case End(var stream, var chunks, var mark) -> {
        var out = start(stream, 64).varint(chunks);
        EntryCodec.write(out, mark);
        yield new Frame(Lane.BULK, group, END, out.finish());
      }
      case Progress(var stream, var next, var state) ->
          new Frame(
              Lane.DATA, group, PROGRESS, start(stream, 32).varint(next).u8(state.code).finish());
    };
  }

  static StreamFrame decode(Frame frame) {
    var payload = frame.payload();
    var in = new ByteReader(payload);
    var stream = new StreamId(in.varint(), in.varint());
    StreamFrame decoded =
        switch (frame.kind()) {
          case CHUNK -> {
            var chunk = new Chunk(stream, in.varint(), in.bytes());
            check(payload, in);
            yield chunk;
          }
          case OFFER -> {
            var offer = new Offer(stream, in.varint(), in.bytes(), in.raw(DIGEST_BYTES));
            check(payload, in);
            yield offer;
          }
          case REQUEST -> new Request(stream, in.varint());
          case END -> new End(stream, in.varint(), EntryCodec.mark(in));
          case PROGRESS -> new Progress(stream, in.varint(), state(in.u8()));
          default -> throw new CorruptionError("no stream frame has the kind " + frame.kind());
        };
    in.end();
    return decoded;
  }

  private static void check(Bytes payload, ByteReader in) {
    int covered = in.position();
    if (in.u32() != Crc32c.of(payload.slice(0, covered))) {
      throw new CorruptionError("damaged part of a snapshot: its checksum is wrong");
    }
  }

  /// The message for Raft after a complete stream.
  static Message.InstallSnapshot message(long from, long to, End end) {
    return new Message.InstallSnapshot(from, to, end.stream().term(), end.mark());
  }

  private static State state(int code) {
    return switch (code) {
      case 0 -> State.GOING_ON;
      case 1 -> State.INSTALLED;
      case 2 -> State.FAILED;
      case 3 -> State.WANTED;
      default -> throw new CorruptionError("no stream state has the code " + code);
    };
  }

  private static ByteWriter start(StreamId stream, int room) {
    return new ByteWriter(room).varint(stream.term()).varint(stream.number());
  }
}
