package io.concordkv.cli.job;

import static java.util.stream.Collectors.toSet;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// A program and all its subprocesses. One thread uses it, and a process runs one job at a time.
///
/// On Linux, this process becomes a subreaper: it adopts each subprocess whose parent ends, so
/// neither a double fork nor a new session hides one. A process group would not do, and would take
/// the terminal from the job. Elsewhere, an orphan is found only if an earlier scan has seen it.
public final class JobProcesses {
  private static final int PR_SET_CHILD_SUBREAPER = 36;
  private static final int SIG_IGN = 1;

  /// Signals that would end this process without its job: SIGUSR1, SIGALRM, SIGSTKFLT, SIGXCPU,
  /// SIGVTALRM, SIGPROF, SIGIO and SIGPWR.
  private static final List<Integer> STRAY_SIGNALS = List.of(10, 14, 16, 24, 26, 27, 29, 30);

  private static final int WNOHANG = 1;

  private final boolean adopting;

  /// Older processes below this one, such as the `tee` of `concord lock … > >(tee log)`.
  private final Set<ProcessHandle> foreign;

  private final JobProgram program;
  private final Set<ProcessHandle> seen = new HashSet<>();
  private final Set<ProcessHandle> terminated = new HashSet<>();

  public JobProcesses(Supplier<JobProgram> start) {
    adopting =
        CallerState.isLinuxCommand() && LinuxCalls.call("prctl", PR_SET_CHILD_SUBREAPER, 1) == 0;
    foreign = adopting ? ProcessHandle.current().descendants().collect(toSet()) : Set.of();
    if (CallerState.isLinuxCommand()) {
      STRAY_SIGNALS.forEach(JobProcesses::survive);
    }
    program = start.get();
    seen.add(program.process());
  }

  /// Gives a signal a handler without an effect, since the job would inherit an ignored signal.
  private static void survive(int signal) {
    if (LinuxCalls.call("signal", signal, LinuxCalls.address("getpid").address()) == SIG_IGN) {
      LinuxCalls.call("signal", signal, SIG_IGN);
    }
  }

  public JobProgram program() {
    return program;
  }

  /// Whether a process of the job remains. Call it regularly, since it also reaps ended orphans.
  public boolean runs() {
    // A scan is not atomic. It is complete only if no process is reaped meanwhile.
    boolean ended = program.exit().isDone();
    return !roots().isEmpty() || !ended;
  }

  /// The remaining processes, parents first.
  public List<ProcessHandle> all() {
    return roots().stream().flatMap(JobProcesses::withDescendants).toList();
  }

  /// Sends SIGTERM to each process once. It spares those that a signalled process has started
  /// since, because they do its cleanup, until they become orphans.
  public void terminate() {
    roots().stream()
        .filter(root -> !terminated.contains(root))
        .flatMap(JobProcesses::withDescendants)
        .toList()
        .stream()
        .filter(terminated::add)
        .forEach(ProcessHandle::destroy);
  }

  /// Sends SIGKILL to all processes. Repeat it while the job [#runs], since they may fork.
  public void kill() {
    all().forEach(ProcessHandle::destroyForcibly);
  }

  private static Stream<ProcessHandle> withDescendants(ProcessHandle root) {
    return Stream.concat(Stream.of(root), root.descendants());
  }

  /// The processes of the job whose parent is not one of them.
  private List<ProcessHandle> roots() {
    if (!adopting) {
      seen.removeIf(each -> !each.isAlive() || isZombie(each));
      var roots = seen.stream().filter(each -> each.parent().filter(seen::contains).isEmpty());
      var found = roots.toList();
      found.stream().flatMap(ProcessHandle::descendants).forEach(seen::add);
      return found;
    }
    while (true) {
      var children =
          ProcessHandle.current().children().filter(each -> !foreign.contains(each)).toList();
      var running = children.stream().filter(each -> !reap(each)).toList();
      // A reaped process may have left orphans that the scan has missed.
      if (!running.isEmpty() || children.isEmpty()) {
        return running;
      }
    }
  }

  private boolean reap(ProcessHandle child) {
    return !child.equals(program.process())
        && LinuxCalls.call("waitpid", child.pid(), 0, WNOHANG) > 0;
  }

  /// The first process of a container often reaps no orphans.
  private static boolean isZombie(ProcessHandle process) {
    try {
      var status = Path.of("/proc/" + process.pid() + "/status");
      return Files.readString(status, StandardCharsets.ISO_8859_1).contains("\nState:\tZ");
    } catch (IOException notLinux) {
      return false;
    }
  }
}
