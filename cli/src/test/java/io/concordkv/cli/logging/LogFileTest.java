package io.concordkv.cli.logging;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.member.options.LogRotation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LogFileTest {
  /// In its zone, the next day has begun.
  private static final Clock CLOCK =
      Clock.fixed(Instant.parse("2026-05-04T23:00:00Z"), ZoneOffset.ofHours(2));

  private static final int LINE_BYTES = 600_000;

  private @TempDir Path directory;

  private void create(String... names) throws IOException {
    for (var name : names) {
      Files.createFile(directory.resolve(name));
    }
  }

  /// Each line but the first causes a rotation. Returns the names of all files.
  private List<String> write(int lines, LogRotation rotation) throws IOException {
    try (var file = new LogFile(directory.resolve("a.log"), rotation, CLOCK, Runnable::run)) {
      for (int i = 0; i < lines; i++) {
        file.write(new byte[LINE_BYTES]);
      }
    }
    return List.of(directory.toFile().list());
  }

  @Test
  void the_newest_files_stay_up_to_their_number() throws IOException {
    create("a.log.2026-05-01.0.gz", "a-2026-05-02T10-00-00.000.log", "a.log.old", "a-b.log");

    assertThat(write(13, new LogRotation(1, 0, 2, false, false)))
        .containsExactlyInAnyOrder(
            "a.log", "a.log.2026-05-04.10", "a.log.2026-05-04.11", "a.log.old", "a-b.log");
  }

  @Test
  void a_start_deletes_the_files_above_the_age() throws IOException {
    create("a.log.2025-01-01.0", "a.log.2026-05-01.3", "a.log.2026-05-02.0");
    create("a-2026-05-02T22-00-00.000.log.gz", "a-2026-05-02T23-30-00.000.log");

    assertThat(write(0, new LogRotation(1, 2, 0, false, false)))
        .containsExactlyInAnyOrder("a.log", "a.log.2026-05-02.0", "a-2026-05-02T23-30-00.000.log");
  }

  @Test
  void compressed_files_have_the_content_and_the_permissions_of_the_log() throws IOException {
    var owner = PosixFilePermissions.fromString("rw-------");
    Files.createFile(directory.resolve("a.log"), PosixFilePermissions.asFileAttribute(owner));

    assertThat(write(3, new LogRotation(1, 0, 0, true, true)))
        .containsExactlyInAnyOrder("a.log", "a.log.2026-05-05.0.gz", "a.log.2026-05-05.1.gz");
    var last = directory.resolve("a.log.2026-05-05.1.gz");
    assertThat(Files.getPosixFilePermissions(last)).isEqualTo(owner);
    try (var content = new GZIPInputStream(Files.newInputStream(last))) {
      assertThat(content.readAllBytes().length).isEqualTo(LINE_BYTES);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {30, -30})
  void a_run_with_a_wrong_clock_neither_expires_nor_misorders_files(int days) throws IOException {
    var log = directory.resolve("a.log");
    for (int run = 0; run < 5; run++) {
      Files.setLastModifiedTime(Files.writeString(log, "" + run), FileTime.from(CLOCK.instant()));
      var clock = Clock.offset(CLOCK, Duration.ofDays(run == 1 ? days : 0));
      var rotated = new RotatedLogs(log, new LogRotation(1, 7, 3, false, false), clock, () -> 0);
      Files.move(log, rotated.nextName());
      rotated.prune();
      assertThat(directory.toFile().listFiles())
          .extracting(file -> Integer.valueOf(Files.readString(file.toPath())))
          .containsExactlyInAnyOrderElementsOf(
              IntStream.rangeClosed(Math.max(0, run - 2), run).boxed().toList());
    }
  }

  @Test
  void a_long_downtime_counts_after_a_day() throws IOException {
    create("a.log.2026-04-01.0");
    var log = Files.writeString(directory.resolve("a.log"), "line");
    Files.setLastModifiedTime(log, FileTime.from(Instant.parse("2026-04-02T00:00:00Z")));
    var nanos = new AtomicLong();
    var rotated = new RotatedLogs(log, new LogRotation(1, 7, 0, false, false), CLOCK, nanos::get);
    rotated.prune();
    assertThat(directory.toFile().list()).hasSize(2);
    nanos.set(Duration.ofDays(1).toNanos());
    rotated.prune();
    assertThat(directory.toFile().list()).containsExactly("a.log");
  }
}
