package io.concordkv.cli.sink;

import io.concordkv.base.codec.Sha256;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.member.print.ShownText;
import io.concordkv.plugin.ChangeSink;
import io.concordkv.plugin.ChangeSinkFactory;
import io.concordkv.plugin.DeliveryException;
import io.concordkv.plugin.DeliveryException.Kind;
import io.concordkv.plugin.SinkChange;
import io.concordkv.plugin.host.LoadedPlugin;
import io.concordkv.plugin.host.PluginDirectory;
import io.concordkv.plugin.threads.PluginThreads;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.ServiceConfigurationError;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Collects changes, and passes them to the plugin until it has taken them.
///
/// A receiver may refuse a batch for its size, and need not say so. So a batch is halved after
/// [Kind#TOO_LARGE], and after repeated failures without a known cause.
final class SinkDelivery implements AutoCloseable {
  private static final int MAX_CHANGES = 500;

  /// Common HTTP servers accept bodies of 1 MB.
  private static final int MAX_BYTES = 256 << 10;

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long FIRST_PAUSE_MILLIS = 100;
  private static final long MAX_PAUSE_MILLIS = 30_000;
  private static final Duration MAX_REQUESTED_PAUSE = Duration.ofHours(1);
  private static final int FAILURES_TO_HALVE = 3;
  private static final int SUCCESSES_TO_DOUBLE = 32;
  private static final int MAX_CAUSES = 16;

  /// This process no longer leads its sink, or the history has changed.
  static final class Deposed extends RuntimeException {
    Deposed() {
      super("the leadership or the history has ended", null, false, false);
    }
  }

  private final LoadedPlugin plugin;
  private final PluginThreads thread;
  private final ChangeSink sink;
  private final String receiver;
  private final SinkStatus status;
  private final boolean skipsLarge;
  private final List<String> skipped;
  private final List<SinkChange> batch = new ArrayList<>();
  private BooleanSupplier leads = () -> false;
  private long bytes;

  /// The limit of changes in one call of the plugin.
  private int portion = MAX_CHANGES;

  private int successes;

  /// @param skipped the ids of puts to leave out
  SinkDelivery(PluginDirectory plugins, SinkFile file, List<String> skipped, SinkStatus status) {
    this.skipped = skipped;
    skipsLarge = file.skipsLarge();
    this.status = status;
    var opened = plugins.open(file.plugin());
    plugin = opened;
    thread = new PluginThreads(file.plugin(), 1);
    sink = opened.call(() -> opened.factory(ChangeSinkFactory.class).create(file.settings()));
    // An address may contain a token.
    var address = file.plugin() + " " + opened.call(sink::receiver);
    receiver =
        HexFormat.of()
            .formatHex(Sha256.start().digest(address.getBytes(StandardCharsets.UTF_8)), 0, 8);
  }

  /// A hash of the plugin's name and its receiver.
  String receiver() {
    return receiver;
  }

  /// Drops the changes of an earlier leadership.
  void begin(BooleanSupplier mayDeliver) {
    leads = mayDeliver;
    batch.clear();
    bytes = 0;
  }

  /// Returns whether it has delivered earlier changes to make room.
  boolean add(SinkChange change) throws InterruptedException {
    if (!skipped.isEmpty()
        && change.kind() == SinkChange.Kind.PUT
        && skipped.contains(change.id())) {
      status.skipped(change.id(), "--skip names it");
      return false;
    }
    long size = (long) change.key().length + change.value().length;
    boolean delivered = (batch.size() == MAX_CHANGES || bytes + size > MAX_BYTES) && flush();
    batch.add(change);
    bytes += size;
    return delivered;
  }

  /// Returns when the receiver has all changes; false if there were none.
  ///
  /// @throws CommandFailure if further attempts are useless
  boolean flush() throws InterruptedException {
    requireLead();
    boolean any = !batch.isEmpty();
    for (int failures = 0; !batch.isEmpty(); ) {
      var changes = List.copyOf(batch.subList(0, Math.min(portion, batch.size())));
      try {
        call(() -> {
          sink.deliver(changes);
          return true;
        });
        status.delivered(changes.size());
        batch.subList(0, changes.size()).clear();
        failures = 0;
        if (++successes % SUCCESSES_TO_DOUBLE == 0) {
          portion = Math.min(2 * portion, MAX_CHANGES);
        }
      } catch (ExecutionException e) {
        var failure = Failure.of(e);
        failures = failure.kind == Kind.TOO_LARGE ? 1 : failures + 1;
        recover(changes, failure, failures);
      }
    }
    bytes = 0;
    return any;
  }

  /// @param kind the kind of the failure, or null if the plugin does not know the cause
  private record Failure(@Nullable Kind kind, String text, Duration pause) {
    static Failure of(ExecutionException e) {
      var cause = Objects.requireNonNullElse(e.getCause(), e);
      if (cause.getCause() instanceof DeliveryException known) {
        return new Failure(known.kind(), String.valueOf(known.getMessage()), known.pause());
      }
      var text = String.valueOf(cause.getMessage());
      return Stream.iterate(cause, Objects::nonNull, Throwable::getCause)
              .limit(MAX_CAUSES)
              .anyMatch(Failure::isMissingCode)
          ? new Failure(
              Kind.PERMANENT,
              text + ". A class or library cannot load: check the plugin's jars and settings",
              Duration.ZERO)
          : new Failure(null, text, Duration.ZERO);
    }

    /// A plugin's class loader reads its directory only once, and never repeats an initializer.
    private static boolean isMissingCode(Throwable failure) {
      return failure instanceof LinkageError
          || failure instanceof ClassNotFoundException
          || failure instanceof ServiceConfigurationError;
    }
  }

  private void recover(List<SinkChange> changes, Failure failure, int failures)
      throws InterruptedException {
    var first = changes.getFirst();
    boolean large = failure.kind == Kind.TOO_LARGE;
    if (large && changes.size() == 1) {
      skipOrEnd(first, failure.text);
      return;
    }
    if (changes.size() > 1 && (large || (failure.kind == null && failures >= FAILURES_TO_HALVE))) {
      portion = changes.size() / 2;
      successes = 0;
    }
    pause(
        changes.size() == 1 ? first.id() : changes.size() + " changes from " + first.id(),
        failure,
        failures);
  }

  private void skipOrEnd(SinkChange change, String reason) {
    if (!skipsLarge || change.kind() != SinkChange.Kind.PUT) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the change of %s with %d bytes is too large: %s. Raise the limit of the receiver. Or leave a put out with --skip=%s, or all such puts with \"too-large: skip\" in the file"
              .formatted(
                  ShownText.of(new String(change.key(), StandardCharsets.UTF_8)),
                  change.key().length + change.value().length,
                  reason,
                  change.id()));
    }
    status.skipped(batch.removeFirst().id(), reason);
  }

  private void pause(String subject, Failure failure, int failures) throws InterruptedException {
    if (failure.kind == Kind.GONE) {
      throw new CommandFailure(
          ExitCode.ERROR,
          failure.text
              + ", so it accepts no further changes. Check its address; the sink keeps its position");
    }
    if (failure.kind == Kind.PERMANENT) {
      throw permanent(failure);
    }
    long millis =
        Math.clamp(
            TimeUnit.MILLISECONDS.convert(failure.pause),
            RetryBackoff.doubled(FIRST_PAUSE_MILLIS, MAX_PAUSE_MILLIS, failures - 1),
            MAX_REQUESTED_PAUSE.toMillis());
    status.failed(subject + ": " + failure.text, millis);
    for (; millis > 0; millis -= FIRST_PAUSE_MILLIS) {
      Thread.sleep(FIRST_PAUSE_MILLIS);
      requireLead();
    }
  }

  private static CommandFailure permanent(Failure failure) {
    return new CommandFailure(
        ExitCode.ERROR, failure.text + ". No retry can succeed; the sink keeps its position");
  }

  /// Returns when the receiver has the keys that followed `reset`, and no earlier ones.
  void finishReset(SinkChange reset) throws InterruptedException {
    flush();
    boolean done = false;
    for (int failures = 0; !done; ) {
      try {
        done = call(() -> sink.finishReset(reset));
      } catch (ExecutionException e) {
        var failure = Failure.of(e);
        if (failure.kind == Kind.TOO_LARGE) {
          // This call has no batch to halve.
          throw permanent(failure);
        }
        pause("the end of " + reset.id(), failure, ++failures);
      }
    }
  }

  private void requireLead() {
    if (!leads.getAsBoolean()) {
      throw new Deposed();
    }
  }

  /// Interrupts the plugin when the leadership ends: its retries could overtake the next leader.
  private boolean call(Callable<Boolean> work) throws ExecutionException, InterruptedException {
    requireLead();
    var attempt = thread.call(LIMIT, () -> plugin.call(work));
    try {
      while (leads.getAsBoolean()) {
        try {
          return attempt.get(FIRST_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
          // The plugin still works.
        }
      }
      throw new Deposed();
    } finally {
      attempt.cancel(true);
    }
  }

  @Override
  public void close() {
    var _ =
        thread
            .call(
                Duration.ofSeconds(2),
                () ->
                    plugin.call(() -> {
                      sink.close();
                      return true;
                    }))
            .exceptionally(_ -> false)
            .join();
  }
}
