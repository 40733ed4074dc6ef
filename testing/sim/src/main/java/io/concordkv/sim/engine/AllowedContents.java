package io.concordkv.sim.engine;

import io.concordkv.base.Bytes;
import io.concordkv.sim.violation.Violation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Allowed contents of an engine after a crash: the content after each batch, starting with the
/// newest batch known to be durable.
final class AllowedContents {
  private final ArrayDeque<BatchContent> possible = new ArrayDeque<>();

  /// Older durable contents, replaced by a newer durable content.
  private final ArrayList<BatchContent> superseded = new ArrayList<>();

  /// Checkpoints in progress, each with its allowed contents.
  private final List<Copy> unfinished = new ArrayList<>();

  AllowedContents(BatchContent content) {
    possible.add(content);
  }

  /// A checkpoint in its own directory. Its content must be one of `possible`.
  static final class Copy {
    final String directory;
    private final List<BatchContent> possible = new ArrayList<>();
    boolean finished;

    private Copy(String directory, BatchContent now) {
      this.directory = directory;
      possible.add(now);
    }

    BatchContent among(long mark, List<Map.Entry<Bytes, Bytes>> found) {
      return one(possible, "engine.checkpoint", mark, found);
    }
  }

  BatchContent now() {
    return possible.getLast();
  }

  /// Adds the next content. Call this before the write, which may be lost in a crash.
  void add(BatchContent next) {
    possible.add(next);
    unfinished.forEach(copy -> copy.possible.add(next));
  }

  /// Declares the newest content durable. A crash can no longer restore an older one.
  void settle() {
    while (possible.size() > 1) {
      superseded.add(possible.remove());
    }
  }

  /// Declares the batches up to `mark` durable. A crash can no longer lose them.
  void durable(long mark) {
    while (possible.size() > 1 && possible.element().mark() < mark) {
      superseded.add(possible.remove());
    }
    Violation.unless(
        possible.element().mark() <= now().mark(),
        "engine.durable",
        () -> "the mark " + mark + " is durable but was never written");
  }

  Copy copy(String directory) {
    var copy = new Copy(directory, now());
    unfinished.add(copy);
    return copy;
  }

  void finished(Copy copy) {
    copy.finished = true;
    unfinished.remove(copy);
  }

  /// Checks the pairs `found` and the mark `mark` after a crash. With `older`, a superseded content
  /// is allowed, too.
  void recovered(long mark, List<Map.Entry<Bytes, Bytes>> found, boolean older) {
    var all = new ArrayList<>(possible);
    if (older) {
      all.addAll(superseded);
    }
    var content = one(all, "engine.recovery", mark, found);
    unfinished.clear();
    possible.clear();
    possible.add(content);
  }

  private static BatchContent one(
      List<BatchContent> possible, String check, long mark, List<Map.Entry<Bytes, Bytes>> found) {
    var marks = new ArrayList<Long>();
    for (var content : possible) {
      if (content.mark() == mark && content.is(found)) {
        return content;
      }
      marks.add(content.mark());
    }
    for (var content : possible) {
      if (content.mark() == mark) {
        content.expectPairs(check, found);
      }
    }
    throw new Violation(
        check,
        "the mark is " + mark + " and should be one of " + marks + "; " + found.size() + " pairs");
  }
}
