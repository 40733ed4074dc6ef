package io.concordkv.cli.logging;

import io.concordkv.base.wrapper.SteadyClock;
import io.concordkv.member.options.LogRotation;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.LongBinaryOperator;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import java.util.zip.GZIPOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The rotated files of a log. Those of `a.log` are called `a.log.2026-05-04.0`, with `.gz` if they
/// are compressed. Files that etcd has left, such as `a-2026-05-04T12-00-00.000.log`, count too.
///
/// Dates order the files until a date goes back. From then on, the numbers continue across days,
/// from [#FIRST_SERIAL]. Files expire by a [SteadyClock] that continues from the last logged line.
final class RotatedLogs {
  private static final Logger LOG = LoggerFactory.getLogger(RotatedLogs.class);
  private static final String GZIP = ".gz";
  private static final long FIRST_SERIAL = 1_000_000;
  private static final DateTimeFormatter ETCD_TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss.SSS", Locale.ROOT);

  private final Path log;
  private final LogRotation rules;
  private final Clock clock;
  private final Pattern ownName;
  private final Pattern etcdName;

  /// It is its own lock, so that a rotation does not wait for a compression.
  private final SteadyClock steady;

  /// @param plain its path without `.gz`
  /// @param time of its rotation, or the end of that day
  private record Rotated(Path plain, LocalDateTime time, long number) {
    long serial() {
      return number < FIRST_SERIAL ? 0 : number;
    }
  }

  private record LogClocks(Clock clock, LongSupplier monotonic)
      implements io.concordkv.base.env.Clock {
    @Override
    public long nanos() {
      return monotonic.getAsLong();
    }

    @Override
    public Instant wall() {
      return clock.instant();
    }
  }

  /// @param log an absolute path
  RotatedLogs(Path log, LogRotation rules, Clock local, LongSupplier nanos) throws IOException {
    long lastMillis =
        Files.size(log) == 0 ? local.millis() : Files.getLastModifiedTime(log).toMillis();
    steady = new SteadyClock(new LogClocks(local, nanos), new SteadyClock.State(lastMillis, 0, 0));
    this.log = log;
    this.rules = rules;
    clock = rules.localTime() ? local : local.withZone(ZoneOffset.UTC);
    var name = log.getFileName().toString();
    int extension = name.contains(".") ? name.lastIndexOf('.') : name.length();
    ownName = Pattern.compile(Pattern.quote(name) + "\\.([-0-9]{10})\\.([0-9]{1,18})");
    etcdName =
        Pattern.compile(
            Pattern.quote(name.substring(0, extension))
                + "-(.{23})"
                + Pattern.quote(name.substring(extension)));
  }

  /// The path for a file that is rotated now.
  Path nextName() throws IOException {
    // A date that is too early would shorten the life of the file.
    var today = now(Math::max).toLocalDate();
    long number = 0;
    for (var each : newestFirst()) {
      int order = each.time.toLocalDate().compareTo(today);
      if (order == 0 || each.serial() > 0) {
        number = Math.max(number, each.number + 1);
      } else if (order > 0) {
        number = Math.max(number, FIRST_SERIAL);
      }
    }
    return Path.of(log + "." + today + "." + number);
  }

  /// @param choice selects between the wall clock and the steady time
  private LocalDateTime now(LongBinaryOperator choice) {
    synchronized (steady) {
      long step = steady.stepMillis();
      return LocalDateTime.ofInstant(
          Instant.ofEpochMilli(steady.state().millis() + choice.applyAsLong(0, step)),
          clock.getZone());
    }
  }

  /// Deletes the files that exceed the number or the age, and compresses the others.
  synchronized void prune() {
    try {
      var all = newestFirst();
      var oldest = now(Math::min).minusDays(rules.days());
      for (int i = 0; i < all.size(); i++) {
        var plain = all.get(i).plain;
        var compressed = Path.of(plain + GZIP);
        if ((rules.backups() > 0 && i >= rules.backups())
            || (rules.days() > 0 && all.get(i).time.isBefore(oldest))) {
          Files.deleteIfExists(plain);
          Files.deleteIfExists(compressed);
        } else if (rules.compress() && Files.exists(plain)) {
          compress(plain, compressed);
        }
      }
    } catch (IOException e) {
      LOG.warn("cannot delete or compress the rotated files of {}: {}", log, e.toString());
    }
  }

  /// Replaces the incomplete result of an earlier attempt.
  private static void compress(Path plain, Path compressed) throws IOException {
    try (var out = new GZIPOutputStream(Files.newOutputStream(compressed))) {
      Files.setPosixFilePermissions(compressed, Files.getPosixFilePermissions(plain));
      Files.copy(plain, out);
    }
    Files.delete(plain);
  }

  private List<Rotated> newestFirst() throws IOException {
    try (var files = Files.list(Objects.requireNonNull(log.getParent()))) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> file.getFileName().toString().replaceFirst("\\.gz$", ""))
          .distinct()
          .flatMap(name -> parse(name).stream())
          .sorted(
              Comparator.comparingLong(Rotated::serial)
                  .thenComparing(Rotated::time)
                  .thenComparingLong(Rotated::number)
                  .reversed())
          .toList();
    } catch (UncheckedIOException e) {
      throw new IOException(e);
    }
  }

  private Optional<Rotated> parse(String name) {
    var own = ownName.matcher(name);
    var etcd = etcdName.matcher(name);
    try {
      if (own.matches()) {
        var time = LocalDate.parse(own.group(1)).atTime(LocalTime.MAX);
        return Optional.of(
            new Rotated(log.resolveSibling(name), time, Long.parseLong(own.group(2))));
      } else if (etcd.matches()) {
        var time = LocalDateTime.parse(etcd.group(1), ETCD_TIME);
        return Optional.of(new Rotated(log.resolveSibling(name), time, -1));
      }
      return Optional.empty();
    } catch (DateTimeParseException _) {
      return Optional.empty();
    }
  }
}
