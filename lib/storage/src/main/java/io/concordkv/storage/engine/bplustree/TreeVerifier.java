package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.InvariantError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.Findings;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import io.concordkv.storage.engine.bplustree.page.TreePage;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/// Checks the file of a closed engine, read-only: the header, every page of the tree, and the
/// structure of the tree. Free space is ignored.
final class TreeVerifier {
  private final TreeFile file;
  private final Findings findings;

  /// Whether all pages so far were readable, so that the totals can be compared.
  private boolean whole = true;

  private record Reference(long place, long generation, int kind) {}

  private TreeVerifier(TreeFile file, Findings findings) {
    this.file = file;
    this.findings = findings;
  }

  /// Returns the mark, or -1 if it is unknown.
  static long check(FileSystem files, String directory, Findings findings) {
    long number = TreeDirectory.newest(files, directory);
    if (number < 0) {
      return 0;
    }
    try (var stored = files.open(PageFormat.path(directory, number), FileSystem.Mode.READ)) {
      findings.file(stored.size());
      try {
        HeaderSlots.check(stored, number);
      } catch (CorruptionError damaged) {
        findings.damaged(damaged);
      }
      var head = HeaderSlots.look(stored, number);
      if (head == null) {
        return -1;
      }
      var file = TreeFile.reading(files, directory, number, stored, head.unitBytes());
      new TreeVerifier(file, findings).check(head);
      return head.mark();
    }
  }

  private void check(TreeHeader head) {
    var waiting = new ArrayDeque<Reference>();
    add(waiting, new Reference(head.root(), head.rootGeneration(), PageFormat.ON_ANY_LEVEL));
    add(waiting, new Reference(head.space(), head.spaceGeneration(), PageFormat.OF_UNITS));
    for (var next = waiting.poll(); next != null; next = waiting.poll()) {
      var page = read(next);
      for (int i = 0; page != null && i < page.count; i++) {
        if (page.type == PageFormat.BRANCH) {
          waiting.push(new Reference(page.childPlace(i), page.childGeneration(i), page.level - 1));
        } else if (page.type == PageFormat.LEAF && page.isLarge(i)) {
          waiting.push(
              new Reference(page.largePlace(i), page.largeGeneration(i), PageFormat.OF_A_VALUE));
        }
      }
    }
    if (whole) {
      try {
        if (head.space() != PageFormat.NOWHERE) {
          file.loadSpace(head);
        }
        TreeCheck.check(new CheckpointTree(file, head), null);
      } catch (CorruptionError damaged) {
        findings.damaged(damaged);
      } catch (InvariantError broken) {
        findings.damaged(PageFormat.damagedHead(file.path(), String.valueOf(broken.getMessage())));
      }
    }
  }

  private @Nullable TreePage read(Reference reference) {
    try {
      return file.read(reference.place, reference.generation, reference.kind);
    } catch (CorruptionError damaged) {
      whole = false;
      findings.damaged(damaged);
      return null;
    }
  }

  private static void add(ArrayDeque<Reference> waiting, Reference reference) {
    if (reference.place != PageFormat.NOWHERE) {
      waiting.add(reference);
    }
  }
}
