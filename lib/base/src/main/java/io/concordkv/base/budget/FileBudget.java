package io.concordkv.base.budget;

import io.concordkv.base.Check;

/// Divides the limit of open files of a process among the [FileUse]s. Any thread may call it.
///
/// No use borrows from another one: a failed open ends the node, so the files of the store must be
/// free at all times. The budget only counts. A holder that gets no file closes another one, or
/// refuses its connection.
public final class FileBudget {
  /// Files that no use counts: jars, listeners, the log, snapshots, and outgoing connections.
  private static final int FIXED_FILES = 160;

  /// Each further 32 files add one to them, since larger clusters need more.
  private static final int FIXED_SHARE = 32;

  /// Each use has at least this many files, even if the process has too few.
  private static final int LEAST_FILES = 16;

  private static final int MOST_MEMBER_CONNECTIONS = 1024;
  private static final int MOST_PROBE_CONNECTIONS = 32;
  private static final int MOST_STORE_FILES = 32_768;

  private final int processFiles;
  private final int[] limits = new int[FileUse.values().length];
  private final int[] used = new int[limits.length];

  private FileBudget(int processFiles) {
    this.processFiles = processFiles;
    int free = processFiles - FIXED_FILES - processFiles / FIXED_SHARE;
    int store = assign(FileUse.STORE, free / 3, MOST_STORE_FILES);
    int members = assign(FileUse.MEMBERS, free / 12, MOST_MEMBER_CONNECTIONS);
    int probes = assign(FileUse.PROBES, free / 64, MOST_PROBE_CONNECTIONS);
    int _ = assign(FileUse.CLIENTS, free - store - members - probes, Integer.MAX_VALUE);
  }

  /// The budget of a process that may have `processFiles` open files.
  public static FileBudget of(long processFiles) {
    return new FileBudget(Math.clamp(processFiles, 0, Integer.MAX_VALUE));
  }

  /// The budget of a process without a limit.
  public static FileBudget unlimited() {
    return of(Integer.MAX_VALUE);
  }

  @SuppressWarnings("EnumOrdinal") // the arrays never leave this class
  private static int index(FileUse use) {
    return use.ordinal();
  }

  private int assign(FileUse use, int files, int most) {
    limits[index(use)] = Math.clamp(files, LEAST_FILES, most);
    return limit(use);
  }

  /// The number of files that `use` may keep open.
  public int limit(FileUse use) {
    return limits[index(use)];
  }

  public synchronized int used(FileUse use) {
    return used[index(use)];
  }

  /// Reserves one file if `use` is below its limit.
  public synchronized boolean tryReserve(FileUse use) {
    if (used(use) >= limit(use)) {
      return false;
    }
    charge(use);
    return true;
  }

  /// Counts a file that cannot be refused. It may exceed the limit; later reservations then fail.
  public synchronized void charge(FileUse use) {
    used[index(use)]++;
  }

  /// Returns a file that was reserved or charged.
  public synchronized void release(FileUse use) {
    Check.that(used(use) > 0, "no holder releases more files than it has");
    used[index(use)]--;
  }

  /// The text for a log line about a connection that `use` has no file for. It names the limit.
  public String refusal(FileUse use) {
    return ("the limit of %d connections is reached, which follows from the limit of %d open files."
            + " Close unused connections, or raise it with ulimit -n or LimitNOFILE")
        .formatted(limit(use), processFiles);
  }
}
