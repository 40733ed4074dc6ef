package io.concordkv.embedded.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.log.CommitHistory.Term;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// Copies of a store that fork, lose their last commits and exceed the limit of terms.
final class CommitHistoryProperty {
  private static final int MAX_TERMS = 1024;
  private static final long STORE = 7;

  /// @param commits a unique number for each commit
  private record Copy(CommitHistory history, List<Integer> commits) {
    boolean knows(int commit) {
      return history.terms().getFirst().firstCommit() <= commit;
    }
  }

  @Test
  void histories_tell_exactly_whether_their_known_commits_agree() {
    RareCases.check(12, CommitHistoryProperty::run);
  }

  private static void run(Gen gen, RareCases cases) {
    var env = new Simulation(gen.seed()).env("n");
    var directory = new FileSystemDirectory(env.files(), "");
    int openings = gen.oneOf(1, MAX_TERMS - 1);
    var terms =
        LongStream.rangeClosed(1, openings).mapToObj(commit -> new Term(commit, commit)).toList();
    var copies = new ArrayList<Copy>();
    copies.add(
        new Copy(
            new CommitHistory(terms, openings), IntStream.range(0, openings).boxed().toList()));
    int numbers = openings;
    for (int step = 0; step < 14; step++) {
      var source = gen.flag() ? copies.getLast() : gen.oneOf(copies);
      int kept = gen.oneIn(8) ? 1 : Math.max(1, source.commits.size() - gen.weighted(4, 1, 1));
      kept = source.knows(kept) ? kept : source.commits.size();
      var commits = new ArrayList<>(source.commits.subList(0, kept));
      source.history.write(directory, CommitHistory.NAME, STORE);

      var history = CommitHistory.beginTerm(env, STORE, kept);

      assertThat(CommitHistory.read(directory, CommitHistory.NAME, STORE)).isEqualTo(history);
      assertThat(history.terms()).hasSizeLessThanOrEqualTo(MAX_TERMS);
      for (int left = gen.below(3); left > 0; left--) {
        commits.add(numbers++);
      }
      var added = new Copy(history.upTo(commits.size()), commits);
      copies.add(added);
      for (var other : copies) {
        compare(added, other, cases);
        compare(other, added, cases);
      }
    }
  }

  private static void compare(Copy one, Copy other, RareCases cases) {
    int common = Math.min(one.commits.size(), other.commits.size());
    boolean equal = one.commits.subList(0, common).equals(other.commits.subList(0, common));
    boolean known = one.knows(common) && other.knows(common);
    cases.cover("a forgotten term", !known);
    cases.cover("a fork after the limit of terms", !equal && !one.knows(1));
    assertThat(one.history.divergesFrom(other.history)).isEqualTo(known && !equal);
    assertThat(one.history.continues(other.history))
        .isEqualTo(known && equal && common == other.commits.size());
  }
}
