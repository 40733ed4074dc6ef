package io.concordkv.cli.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.client.coordination.Locks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The programs of `concord lock` and `concord watch`, with real processes and signals.
final class LockedJobIT {
  private static final String CONCORD =
      Path.of(System.getProperty("concord.root", "../.."), "bin/concord")
          .toAbsolutePath()
          .toString();

  /// Starts three workers, which write their IDs to `pids`: a child, an orphan in a session of its
  /// own without the environment, and one that ignores signals.
  private static final String WORKERS =
      """
      work='echo $$ >>pids; exec sleep 600'
      sh -c "$work" &
      (setsid env -i /bin/sh -c "$work" &)
      sh -c "trap '' INT HUP TERM; $work" &
      until [ "$(cat pids | wc -l)" = 3 ]; do sleep 0.05; done
      echo started
      """;

  /// Gives the command a child that is no part of its job.
  private static final String WRAPPER = "sleep 600 >/dev/null & echo $! >foreign; exec \"$@\"";

  @RegisterExtension static final TestCluster NODE = TestCluster.of("locked-job", 1);

  @TempDir Path directory;

  private final List<ProcessHandle> started = new ArrayList<>();

  @AfterEach
  void killLeftovers() {
    Stream.of(started, workers(), running("foreign"))
        .flatMap(List::stream)
        .forEach(ProcessHandle::destroyForcibly);
  }

  private String name() {
    return directory.getFileName().toString();
  }

  /// Returns when the job has printed its first line.
  private Process lock(String job, String... options) throws IOException {
    Files.writeString(directory.resolve("pids"), "");
    // A test runner in the background ignores SIGINT, and its subprocesses would inherit that.
    var command = new ArrayList<>(List.of("env", "--default-signal", "sh", "-c", WRAPPER, "sh"));
    command.addAll(List.of(CONCORD, "lock", name()));
    command.addAll(List.of(options));
    command.addAll(List.of("--endpoints=" + NODE.address(0), "--", "sh", "-c", job));
    var process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectError(directory.resolve("err").toFile())
            .start();
    started.add(process.toHandle());
    assertThat(process.inputReader().readLine()).as(read("err")).isEqualTo("started");
    return process;
  }

  private String read(String file) {
    try {
      var path = directory.resolve(file);
      return Files.exists(path) ? Files.readString(path) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<ProcessHandle> workers() {
    return running("pids");
  }

  /// The processes in a file that still run. A zombie has no command.
  private List<ProcessHandle> running(String file) {
    return read(file)
        .lines()
        .flatMap(pid -> ProcessHandle.of(Long.parseLong(pid)).stream())
        .filter(worker -> worker.info().command().isPresent())
        .toList();
  }

  private static void signal(String name, Process process) {
    Ran.program(Map.of(), "", List.of("sh", "-c", "kill -" + name + " " + process.pid()))
        .succeeded();
  }

  private static int exit(Process process) throws InterruptedException {
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    return process.exitValue();
  }

  private void checkNextHolderIsAlone() throws InterruptedException {
    var locks = new Locks(NODE.client());
    try (var _ = locks.tryAcquire(name(), TestCluster.READY, TestCluster.READY).orElseThrow()) {
      assertThat(workers()).isEmpty();
    }
  }

  @Test
  void a_signal_ends_all_subprocesses_before_the_next_holder_starts() throws Exception {
    var holder =
        lock("trap 'echo cleaned >log; exit 9' TERM\n" + WORKERS + "wait", "--kill-after=2s");
    for (var name : List.of("USR1", "ALRM", "PROF", "TERM")) {
      signal(name, holder);
    }
    checkNextHolderIsAlone();
    assertThat(exit(holder)).isEqualTo(9);
    assertThat(read("log")).isEqualTo("cleaned\n");
    assertThat(running("foreign")).hasSize(1);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"INT", "HUP"})
  void other_signals_end_a_job_that_ignores_them(String signal) throws Exception {
    var holder = lock("trap '' INT HUP TERM\n" + WORKERS + "wait", "--kill-after=1s");
    signal(signal, holder);
    checkNextHolderIsAlone();
    assertThat(exit(holder)).isEqualTo(137);
  }

  @Tag("long")
  @Test
  void a_killed_program_leaves_no_subprocess() throws Exception {
    var holder = lock(WORKERS + "kill -9 $$", "--kill-after=1s");
    checkNextHolderIsAlone();
    assertThat(exit(holder)).isEqualTo(137);
  }

  @Test
  void a_lost_lock_kills_the_job() throws Exception {
    var holder = lock("echo $ETCD_LOCK_KEY >key\n" + WORKERS + "wait", "--kill-after=1h");
    NODE.ok("del " + read("key").strip());
    assertThat(exit(holder)).isEqualTo(1);
    assertThat(workers()).isEmpty();
    assertThat(read("err")).contains("the lock was lost");
  }

  @Test
  void a_job_that_ends_by_itself_may_leave_daemons() throws Exception {
    assertThat(exit(lock(WORKERS, "--wait-all=false"))).isZero();
    assertThat(workers()).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--ttl=10", "--wait-all"})
  void the_lock_is_held_until_the_last_subprocess_ends(String option) throws Exception {
    var holder = lock("(sleep 1; echo late >log) & echo started; exit 4", option);
    checkNextHolderIsAlone();
    assertThat(read("log")).isEqualTo("late\n");
    assertThat(exit(holder)).isEqualTo(4);
  }

  /// The job prints its environment as it has received it, and its descriptors.
  @ParameterizedTest
  @ValueSource(strings = {"lock j", "watch --rev=1 seen"})
  void a_job_has_the_environment_and_the_descriptors_of_the_caller(String command)
      throws IOException {
    NODE.ok("put seen 1");
    var script =
        """
        cd "$1" && printf 'a\\377' >bytes && exec 7<bytes || exit
        cat >job <<'END'
        tr '\\0' '\\n' </proc/$$/environ | grep -av '^ETCD_' | sort >$1.out
        ls /proc/self/fd >>$1.out
        cat /dev/fd/7 >>$1.out
        exit 1
        END
        run() {
          env -i PATH="$PATH" JAVA_HOME="$JAVA_HOME" $locale root=/a a.b="$(cat bytes)" "$@"
        }
        [ "${4%% *}" = lock ] && locale=LC_ALL=C || locale=
        run sh job direct
        run "$2" --endpoints="$3" $4 -- sh job started
        diff -a direct.out started.out && echo equal
        """;
    var ran =
        Ran.program(
            Map.of("JAVA_HOME", System.getProperty("java.home")),
            "",
            List.of(
                "sh", "-c", script, "sh", directory.toString(), CONCORD, NODE.address(0), command));
    assertThat(ran.out()).as(ran.err()).endsWith("equal\n");
  }

  /// The job prints its soft and hard limit, and whether the command has its raised limit again.
  @ParameterizedTest
  @ValueSource(
      strings = {
        "concord lock limit -- sh job",
        "concord lock limit -- ./job",
        "concord watch --rev=1 seen -- sh job",
        "echo 'lock limit -- sh job' | concord shell"
      })
  void a_job_has_the_limit_of_open_files_of_the_caller(String command) {
    NODE.ok("put seen 1");
    withFileLimits(command);
    assertThat(read("limits")).isEqualTo("500\n1000\n");
    assertThat(read("restored")).isEqualTo("yes\n");
  }

  /// The command itself needs more descriptors than this limit allows.
  @Test
  void a_job_starts_under_a_very_low_limit_of_open_files() {
    withFileLimits("ulimit -S -n 20; concord lock limit -- sh job");
    assertThat(Integer.parseInt(read("limits").lines().findFirst().orElseThrow()))
        .isBetween(20, 499);
  }

  @Test
  void an_encryption_key_command_has_the_limit_of_open_files_of_the_caller() {
    withFileLimits("\"$2\" server --data-dir=data --encryption-key-command='sh job'");
    assertThat(read("limits")).isEqualTo("500\n1000\n");
  }

  private void withFileLimits(String command) {
    var script =
        """
        cd "$1" && ulimit -S -n 500 && ulimit -H -n 1000 || exit
        cat >job <<'END'
        { ulimit -S -n; ulimit -H -n; } >limits
        java=$PPID
        until [ "$(cat /proc/$java/comm)" = java ]; do java=$(cut -d ' ' -f 4 /proc/$java/stat); done
        for attempt in $(seq 200); do
          grep -q '^Max open files  *1000 ' /proc/$java/limits && echo yes >restored && break
          sleep 0.05
        done
        exit 1
        END
        chmod +x job
        launcher=$2 endpoint=$3
        concord() { "$launcher" --endpoints="$endpoint" "$@"; }
        """;
    var ran =
        Ran.program(
            Map.of(),
            "",
            List.of(
                "sh",
                "-c",
                script + command,
                "sh",
                directory.toString(),
                CONCORD,
                NODE.address(0)));
    assertThat(directory.resolve("limits")).as(ran.err()).exists();
  }
}
