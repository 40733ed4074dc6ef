package io.concordkv.embedded.log;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.embedded.files.ChecksummedFile;
import io.concordkv.embedded.files.FileSystemDirectory;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Records which opening of a store made each commit.
///
/// A copy of a store's directory has the same id, and gives the same numbers to other commits. So
/// each opening starts a write session ([Term]) with a random ID. If the same session made a commit
/// in two histories, they are equal up to that commit. The format is docs/formats/embedded.md.
///
/// @param terms the newest write sessions, oldest first
/// @param lastCommit the history says nothing about later commits
public record CommitHistory(List<Term> terms, long lastCommit) {
  /// The file in the directory of a store.
  public static final String NAME = "HISTORY";

  /// In place of the id of a store whose file STORE cannot be read.
  public static final long ANY_STORE = 0;

  /// The limit of a file with a history.
  public static final int MAX_BYTES = 32 << 10;

  /// The history of files that were stored without write sessions. It agrees with every other one.
  public static final CommitHistory UNKNOWN = new CommitHistory(List.of(), 0);

  private static final ChecksummedFile FILE =
      new ChecksummedFile(0x434B4849, 1, "history of a store");
  private static final int MAX_TERMS = 1024;

  /// Stands for all openings by releases that record no write sessions.
  private static final Term FIRST = new Term(1, 0);

  /// A write session: one opening of a store. It ends before the first commit of the next session.
  public record Term(long firstCommit, long id) {}

  public CommitHistory {
    terms = List.copyOf(terms);
  }

  /// Starts a write session of the store in the directory of `env`, durably. Blocks.
  ///
  /// @param lastCommit the last commit that the store has
  public static CommitHistory beginTerm(Env env, long store, long lastCommit) {
    var directory = new FileSystemDirectory(env.files(), "");
    var terms = new ArrayList<>(read(directory, NAME, store).terms);
    if (terms.isEmpty()) {
      terms.add(FIRST);
    }
    terms.removeIf(term -> term.firstCommit > lastCommit);
    terms.add(new Term(lastCommit + 1, env.random("store-term").nextLong(1, Long.MAX_VALUE)));
    var history =
        new CommitHistory(
            terms.subList(Math.max(0, terms.size() - MAX_TERMS), terms.size()), Long.MAX_VALUE);
    history.write(directory, NAME, store);
    return history;
  }

  /// Records durably that the store in `directory` has `commit` on disk. A store that was never
  /// opened gets a history without write sessions. Blocks.
  public static void recordCommit(FileSystemDirectory directory, long store, long commit) {
    new CommitHistory(read(directory, NAME, store).terms, commit).write(directory, NAME, store);
  }

  /// The history of the open store in `directory`, whose last write session has no end. Blocks.
  public static CommitHistory ofOpenStore(FileSystemDirectory directory, long store) {
    return new CommitHistory(read(directory, NAME, store).terms, Long.MAX_VALUE);
  }

  /// The last commit that the store with this history is known to have had on disk.
  public long leastCommit() {
    if (lastCommit != Long.MAX_VALUE) {
      return lastCommit;
    }
    return terms.isEmpty() ? 0 : terms.getLast().firstCommit - 1;
  }

  /// The history in the file `name`; [#UNKNOWN] if that is missing or belongs to another store.
  public static CommitHistory read(FileSystemDirectory directory, String name, long store) {
    if (!directory.contains(name)) {
      return UNKNOWN;
    }
    var in = FILE.read(directory, name, MAX_BYTES);
    long owner = in.u64();
    var history = read(in);
    in.end();
    return owner == store || store == ANY_STORE ? history : UNKNOWN;
  }

  public static CommitHistory read(ByteReader in) {
    return new CommitHistory(in.list(each -> new Term(each.u64(), each.u64())), in.u64());
  }

  void write(FileSystemDirectory directory, String name, long store) {
    FILE.write(directory, name, write(FILE.begin().u64(store)));
  }

  public ByteWriter write(ByteWriter out) {
    return out.list(terms, (w, term) -> w.u64(term.firstCommit).u64(term.id)).u64(lastCommit);
  }

  /// This history up to `commit`.
  public CommitHistory upTo(long commit) {
    return new CommitHistory(terms, Math.min(lastCommit, commit));
  }

  /// Whether the two are known to differ in a commit that both describe.
  public boolean divergesFrom(CommitHistory other) {
    long commit = Math.min(lastCommit, other.lastCommit);
    var mine = termOf(commit);
    var theirs = other.termOf(commit);
    return mine != null && theirs != null && !mine.equals(theirs);
  }

  /// Whether this history is known to have all commits of `earlier`.
  public boolean continues(CommitHistory earlier) {
    var term = earlier.termOf(earlier.lastCommit);
    return earlier.lastCommit == 0
        ? !earlier.terms.isEmpty()
        : earlier.lastCommit <= lastCommit
            && term != null
            && term.equals(termOf(earlier.lastCommit));
  }

  private @Nullable Term termOf(long commit) {
    return terms.reversed().stream()
        .filter(term -> term.firstCommit <= commit)
        .findFirst()
        .orElse(null);
  }
}
