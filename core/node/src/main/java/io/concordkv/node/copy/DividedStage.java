package io.concordkv.node.copy;

import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Timer;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.journal.CopyErrors;
import java.util.TreeMap;

/// Carries a large `STAGE` in parts, because the saved cluster may have had a higher limit for
/// requests. The called member joins them in memory. On the loop.
final class DividedStage implements ClusterJournals.Handler {
  /// A member accepts messages of 512 KiB more than its `--max-request-bytes`.
  private static final int PART_BYTES = 496 << 10;

  /// The usual pieces of a base stay whole.
  private static final int WHOLE_BYTES = 528 << 10;

  private static final int MAX_REQUESTS = 32;

  private final Env env;
  private final ClusterJournals.Handler stage;
  private final TreeMap<Bytes, Incomplete> requests = new TreeMap<>();

  private record Incomplete(ByteWriter joined, int totalBytes, Timer expiry) {}

  DividedStage(Env env, ClusterJournals.Handler stage) {
    this.env = env;
    this.stage = stage;
  }

  /// Returns a link that sends the parts. After a failure, the caller repeats the whole request.
  static ClusterLink dividing(ClusterLink link) {
    return (call, request, reply) -> {
      if (call == ClusterCall.STAGE && request.length() > WHOLE_BYTES) {
        send(link, BlockSeal.digest(request), request, 0, reply);
      } else {
        link.send(call, request, reply);
      }
    };
  }

  private static void send(
      ClusterLink link, Bytes id, Bytes request, int from, Completion<Bytes> reply) {
    int to = Math.min(request.length(), from + PART_BYTES);
    var part =
        new ByteWriter().bytes(id).u32(request.length()).u32(from).raw(request.slice(from, to));
    link.send(
        ClusterCall.STAGE_PART,
        part.finish(),
        Completion.of(
            to == request.length() ? reply::done : _ -> send(link, id, request, to, reply),
            reply::failed));
  }

  @Override
  public Runnable read(ByteReader in, Completion<Bytes> reply) {
    var id = BlockSeal.digest(in.bytes());
    int total = in.u32();
    int from = in.u32();
    var part = in.rest();
    if (from < 0 || total > NodeConfig.MAX_ENTRY_BYTES || (long) from + part.length() > total) {
      throw CopyErrors.of(ErrorCode.BAD_JOURNAL_CALL, "a part exceeds its request");
    }
    return () -> {
      var joined = take(id, total, from).raw(part);
      if (joined.size() == total) {
        CopyErrors.decode(joined.finish(), whole -> stage.read(whole, reply)).run();
      } else {
        env.memory().charge(MemoryUse.REQUESTS, total);
        var expiry = env.loop().after(ClusterCall.STAGE_PART.timeout(), () -> forget(id));
        requests.put(id, new Incomplete(joined, total, expiry));
        reply.done(Bytes.EMPTY);
      }
    };
  }

  /// Removes and returns the parts before `from`.
  private ByteWriter take(Bytes id, int total, int from) {
    var known = requests.get(id);
    forget(id);
    if (from == 0) {
      if (requests.size() == MAX_REQUESTS || env.memory().freeBytes(MemoryUse.REQUESTS) < total) {
        throw env.memory().refusal(MemoryUse.REQUESTS, total);
      }
      return new ByteWriter(total);
    } else if (known == null || known.totalBytes != total || known.joined.size() != from) {
      throw CopyErrors.of(
          ErrorCode.TIMEOUT,
          "this member lacks the first parts of a large value. Give only one member as the endpoint");
    }
    return known.joined;
  }

  private void forget(Bytes id) {
    var known = requests.remove(id);
    if (known != null) {
      known.expiry.cancel();
      env.memory().release(MemoryUse.REQUESTS, known.totalBytes);
    }
  }
}
