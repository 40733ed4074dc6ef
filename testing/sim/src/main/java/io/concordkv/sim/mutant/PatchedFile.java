package io.concordkv.sim.mutant;

import static io.concordkv.sim.mutant.MutantPatch.need;

import java.util.ArrayList;
import java.util.List;

/// The part of a [MutantPatch] that changes one source file.
///
/// @param patch name of the patch, for messages
/// @param path path of the source file, relative to the root of the checkout
record PatchedFile(String patch, String path, List<Hunk> hunks) {
  private static final String OLD = "--- a/";
  private static final String SOURCES = "/src/main/java/";

  /// Consecutive lines and their replacement.
  ///
  /// @param line line number of the first one when the patch was made, counted from 1
  record Hunk(int line, List<String> before, List<String> after) {
    Hunk {
      before = List.copyOf(before);
      after = List.copyOf(after);
    }
  }

  PatchedFile {
    hunks = List.copyOf(hunks);
  }

  /// Removes the first file from `lines` and returns it.
  static PatchedFile parse(String patch, List<String> lines) {
    need(
        lines.size() > 2 && lines.get(0).startsWith(OLD) && lines.get(1).startsWith("+++ b/"),
        patch,
        "has no unified diff");
    var path = lines.removeFirst().substring(OLD.length());
    need(lines.removeFirst().equals("+++ b/" + path), patch, "renames a file");
    need(path.contains(SOURCES) && path.endsWith(".java"), patch, "is not of a production source");
    var hunks = new ArrayList<Hunk>();
    while (!lines.isEmpty() && !lines.getFirst().startsWith(OLD)) {
      hunks.add(hunk(patch, lines));
    }
    need(!hunks.isEmpty(), patch, "changes nothing");
    return new PatchedFile(patch, path, hunks);
  }

  /// Removes the first hunk from `lines` and returns it.
  private static Hunk hunk(String name, List<String> lines) {
    var range = lines.removeFirst().split("[ ,+-]+");
    need(range.length >= 5 && range[0].equals("@@"), name, "has a line outside of a hunk");
    var before = new ArrayList<String>();
    var after = new ArrayList<String>();
    while (!lines.isEmpty()
        && !lines.getFirst().startsWith("@@ ")
        && !lines.getFirst().startsWith(OLD)) {
      var line = lines.removeFirst();
      var content = line.isEmpty() ? "" : line.substring(1);
      switch (line.isEmpty() ? ' ' : line.charAt(0)) {
        case ' ' -> {
          before.add(content);
          after.add(content);
        }
        case '-' -> before.add(content);
        case '+' -> after.add(content);
        default ->
            throw new MutantPatch.Mismatch(name + " has a line that is none of a diff: " + line);
      }
    }
    need(
        before.size() == count(range[2]) && after.size() == count(range[4]),
        name,
        "has a hunk of other lengths than it says");
    return new Hunk(Integer.parseInt(range[1]), before, after);
  }

  private static int count(String length) {
    return length.equals("@@") ? 1 : Integer.parseInt(length);
  }

  /// Returns the name of the class that gives the file its name.
  String className() {
    int at = path.indexOf(SOURCES) + SOURCES.length();
    return path.substring(at, path.length() - ".java".length()).replace('/', '.');
  }

  /// Returns `source` with the bug. The lines of each hunk must match exactly. They must occur only
  /// once, or else at the line number in the patch. Changes elsewhere in the file may move them.
  String apply(String source) {
    var lines = List.of(source.split("\n", -1));
    var patched = new ArrayList<String>();
    int from = 0;
    for (var hunk : hunks) {
      int at = place(hunk, lines, from);
      patched.addAll(lines.subList(from, at));
      patched.addAll(hunk.after);
      from = at + hunk.before.size();
    }
    patched.addAll(lines.subList(from, lines.size()));
    return String.join("\n", patched);
  }

  private int place(Hunk hunk, List<String> lines, int from) {
    var found = new ArrayList<Integer>();
    for (int at = from; at + hunk.before.size() <= lines.size(); at++) {
      if (lines.subList(at, at + hunk.before.size()).equals(hunk.before)) {
        found.add(at);
      }
    }
    need(!found.isEmpty(), patch, "does not apply any more to " + path + " near " + hunk.line);
    int said = hunk.line - 1;
    need(
        found.size() == 1 || found.contains(said),
        patch,
        "applies to " + path + " in several places");
    return found.size() == 1 ? found.getFirst() : said;
  }
}
