package io.concordkv.replica;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers;
import io.concordkv.replica.wire.StreamFrame;
import io.concordkv.replica.wire.StreamFrame.StreamId;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Sends a state to one follower, with at most [#WINDOW] parts in flight.
///
/// 1. Each part is offered by its digest. The follower uses its own copy if it has one, and
///    otherwise requests the content.
/// 2. After a requested part, the next parts are sent without an offer: one, then two, then four
///    and so on.
/// 3. If the follower reports the same position twice, the part there is missing and is sent again
///    at once.
/// 4. After a silence, the oldest part in flight is sent again. The first reply then triggers all
///    others (go-back-N), so a stream continues where a lost connection interrupted it.
final class OutgoingSnapshot {
  /// Maximum number of parts in flight. With the part being read, it limits the memory of a stream.
  static final int WINDOW = 4;

  private static final int MAX_WHOLE_RUN = 64;

  /// Number of retries without a response after which the stream is abandoned.
  private static final int MAX_SILENCES = 60;

  private static final class Item {
    final SnapshotPart part;

    /// Name and digest are both present if the part can be offered.
    final @Nullable Bytes name;

    final @Nullable Bytes digest;

    /// Whether the content is sent, and not only an offer of the name and the digest.
    boolean whole;

    Item(SnapshotPart part, @Nullable Bytes digest) {
      this.part = part;
      this.name = part.name();
      this.digest = digest;
      whole = digest == null || name == null;
    }
  }

  /// The result of reading the next part.
  private sealed interface Read {
    record One(Item item) implements Read {}

    record Everything() implements Read {}

    record Damaged() implements Read {}
  }

  private final Env env;
  private final StreamId id;
  private final long member;
  private final SnapshotSource source;
  private final SendBudget budget;
  private final long patienceTicks;
  private final Consumer<StreamFrame> send;
  private final Consumer<Boolean> ended;
  private final ArrayDeque<Item> underWay = new ArrayDeque<>();

  /// The sequence number of the oldest part that the follower has not confirmed.
  private long firstUnderWay;

  /// Whether the [SendBudget] has let this stream begin.
  private boolean begun;

  /// Whether a worker is reading the next part. The source stays open until it has finished.
  private boolean reading;

  /// Whether the source has no further part.
  private boolean readAll;

  /// Whether the stream has ended or is abandoned.
  private boolean over;

  /// Whether the follower has been silent, so that its next report decides what is sent again.
  private boolean probing;

  /// The last part that was repeated because the follower lacked it, or -1 if there is none.
  private long repeated = -1;

  /// The follower may already have the repeated part. It then reports its position once more, which
  /// is no sign of another loss.
  private boolean echoExpected;

  /// The last part that the follower has requested, or -1 if there is none.
  private long lastWanted = -1;

  /// The number of parts to send without an offer after the follower has wanted one. It doubles
  /// with each wanted part.
  private int wholeRun = 1;

  /// The parts of that run that are not read yet. At 0, the next part is only offered.
  private int wholeLeft;

  /// The ticks since the follower last confirmed a part.
  private long silentTicks;

  /// @param patienceTicks ticks without a reply after which a part is sent again
  /// @param ended receives once whether the follower has the whole state
  OutgoingSnapshot(
      Env env,
      StreamId id,
      long member,
      SnapshotSource source,
      SendBudget budget,
      long patienceTicks,
      Consumer<StreamFrame> send,
      Consumer<Boolean> ended) {
    this.env = env;
    this.id = id;
    this.member = member;
    this.source = source;
    this.budget = budget;
    this.patienceTicks = patienceTicks;
    this.send = send;
    this.ended = ended;
  }

  StreamId id() {
    return id;
  }

  void start() {
    read();
  }

  void progress(StreamFrame.Progress progress) {
    if (over || !progress.stream().equals(id)) {
      return;
    }
    switch (progress.state()) {
      case INSTALLED -> end(true);
      case FAILED -> end(false);
      case GOING_ON -> {
        boolean more = takenIn(progress.next());
        if (probing) {
          resend();
        } else if (!more) {
          repeatOldest();
        }
        resume();
      }
      case WANTED -> {
        takenIn(progress.next());
        var wanted = underWay.peek();
        // An offer that was still in flight may have displaced the content of a part.
        if (wanted != null && (probing || !wanted.whole || progress.next() > lastWanted)) {
          lastWanted = Math.max(lastWanted, progress.next());
          wholeRun = Math.min(MAX_WHOLE_RUN, 2 * wholeRun);
          wholeLeft = wholeRun;
          underWay.forEach(item -> item.whole = true);
          resend();
        }
        resume();
      }
    }
  }

  /// Returns whether the position of the follower has advanced. A reminder without an advance
  /// counts as silence: the repeated part may be lost, too.
  private boolean takenIn(long next) {
    long before = firstUnderWay;
    while (firstUnderWay < next && !underWay.isEmpty()) {
      if (!underWay.remove().whole) {
        wholeRun = 1;
      }
      firstUnderWay++;
    }
    if (firstUnderWay > before) {
      silentTicks = 0;
    }
    return firstUnderWay > before;
  }

  private void repeatOldest() {
    var oldest = underWay.peek();
    if (oldest == null || repeated == firstUnderWay) {
      return;
    }
    if (!echoExpected) {
      repeated = firstUnderWay;
      send(oldest, firstUnderWay);
    }
    echoExpected = !echoExpected;
  }

  private void resend() {
    probing = false;
    long sequence = firstUnderWay;
    for (var item : underWay) {
      send(item, sequence++);
    }
  }

  private void resume() {
    if (underWay.isEmpty() && readAll) {
      sendEnd();
    }
    read();
  }

  void tick() {
    if (over) {
      return;
    }
    read();
    silentTicks++;
    if (silentTicks >= patienceTicks * MAX_SILENCES) {
      env.reached("snapshot/given-up-by-sender");
      end(false);
    } else if (silentTicks % patienceTicks == 0 || env.fault("snapshot/early-repeat")) {
      var oldest = underWay.peek();
      if (oldest != null) {
        env.reached("snapshot/repeated");
        probing = true;
        send(oldest, firstUnderWay);
      } else if (readAll) {
        sendEnd();
      }
    }
  }

  /// Ends the stream without a report.
  void abandon() {
    if (!over) {
      over = true;
      closeWhenIdle();
    }
  }

  private void read() {
    if (over || reading || readAll || underWay.size() >= WINDOW || !budget.open()) {
      return;
    }
    begun = begun || budget.beginStream(member);
    if (!begun || !source.isReady()) {
      return;
    }
    reading = true;
    boolean offered = wholeLeft == 0;
    env.workers().run(Workers.Lane.BACKGROUND, () -> next(offered), env.loop(), this::haveRead);
  }

  private Read next(boolean offered) {
    try {
      var part = source.next();
      if (part == null) {
        return new Read.Everything();
      }
      offered &= part.name() != null;
      return new Read.One(new Item(part, offered ? SnapshotPart.digest(part.content()) : null));
    } catch (CorruptionError damaged) {
      return new Read.Damaged();
    }
  }

  private void haveRead(Read next) {
    reading = false;
    if (over) {
      source.close();
      return;
    }
    switch (next) {
      case Read.One(var item) -> haveRead(item);
      case Read.Everything() -> {
        readAll = true;
        if (underWay.isEmpty()) {
          sendEnd();
        }
      }
      case Read.Damaged() -> {
        env.reached("snapshot/source-damaged");
        end(false);
      }
    }
  }

  private void haveRead(Item item) {
    if (wholeLeft > 0) {
      wholeLeft--;
      item.whole = true;
    }
    underWay.add(item);
    send(item, firstUnderWay + underWay.size() - 1);
    read();
  }

  private void send(Item item, long sequence) {
    var part = item.part;
    if (item.whole || item.digest == null || item.name == null) {
      budget.spend(part.content().length());
      send.accept(new StreamFrame.Chunk(id, sequence, part.content()));
    } else {
      send.accept(new StreamFrame.Offer(id, sequence, item.name, item.digest));
    }
  }

  private void sendEnd() {
    send.accept(new StreamFrame.End(id, firstUnderWay, source.mark()));
  }

  private void end(boolean delivered) {
    over = true;
    closeWhenIdle();
    ended.accept(delivered);
  }

  private void closeWhenIdle() {
    if (begun) {
      budget.endStream(member);
    }
    if (!reading) {
      source.close();
    }
  }
}
