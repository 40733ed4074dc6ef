package io.concordkv.sim.mutant;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// A unified diff that restores a known bug, mostly in one source file. A few header lines describe
/// the bug:
///
/// ```text
/// Row: R4
/// Bug: what a person should know of it
/// Check: I1
/// Swarm: engine
/// Seed: 17
/// Test: RaftProperty
///
/// --- a/lib/raft/src/main/java/io/concordkv/raft/RaftNode.java
/// +++ b/lib/raft/src/main/java/io/concordkv/raft/RaftNode.java
/// @@ -1,3 +1,3 @@
/// ```
///
/// Without the line `Swarm`, the cluster swarm must detect the bug. The line `Test` names the test
/// class for a bug that the simulator detects rarely or never.
///
/// @param row row in the list of known bugs
/// @param check name of the check that should detect the bug
/// @param seed a seed of the swarm that has detected the bug
/// @param test name of a test class that detects the bug, or empty if the simulator must detect it
record MutantPatch(
    String name,
    String row,
    String bug,
    String check,
    SwarmKind swarm,
    OptionalLong seed,
    String test,
    List<PatchedFile> files) {
  private static final String SUFFIX = ".patch";

  MutantPatch {
    files = List.copyOf(files);
  }

  /// The patch is invalid, or does not match the source file.
  static final class Mismatch extends RuntimeException {
    private static final long serialVersionUID = 1;

    Mismatch(String message) {
      super(message);
    }
  }

  /// Returns all patches in `directory`, sorted by row and name.
  static List<MutantPatch> all(Path directory) {
    try (var files = Files.list(directory)) {
      return files
          .filter(file -> file.toString().endsWith(SUFFIX))
          .map(MutantPatch::read)
          .sorted((one, other) -> KnownBugs.compare(one.name, other.name))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static MutantPatch read(Path file) {
    var name = file.toFile().getName();
    try {
      return parse(name.substring(0, name.length() - SUFFIX.length()), Files.readString(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static MutantPatch parse(String name, String text) {
    var lines = new ArrayList<>(text.lines().toList());
    var header = new TreeMap<String, String>();
    while (!lines.isEmpty() && !lines.getFirst().startsWith("--- ")) {
      var parts = lines.removeFirst().split(": ", 2);
      if (parts.length == 2) {
        header.put(parts[0], parts[1]);
      }
    }
    need(!lines.isEmpty(), name, "has no unified diff");
    var files = new ArrayList<PatchedFile>();
    while (!lines.isEmpty()) {
      files.add(PatchedFile.parse(name, lines));
    }
    var row = field(name, header, "Row");
    return new MutantPatch(
        name,
        row,
        field(name, header, "Bug"),
        field(name, header, "Check"),
        swarm(name, header.getOrDefault("Swarm", "cluster")),
        seed(name, header.get("Seed")),
        header.getOrDefault("Test", ""),
        files);
  }

  private static SwarmKind swarm(String name, String said) {
    for (var swarm : SwarmKind.values()) {
      if (swarm.word().equals(said)) {
        return swarm;
      }
    }
    throw new Mismatch(name + " is for a swarm that there is not: " + said);
  }

  private static OptionalLong seed(String name, @Nullable String text) {
    if (text == null) {
      return OptionalLong.empty();
    }
    need(text.matches("\\d{1,18}"), name, "has a seed that is not a number: " + text);
    return OptionalLong.of(Long.parseLong(text));
  }

  private static String field(String name, Map<String, String> header, String field) {
    var value = header.get(field);
    if (value == null) {
      throw new Mismatch(name + " has no line " + field);
    }
    return value;
  }

  /// Returns the seeds to try: the recorded one, and then those that the swarm has for `range`.
  LongStream seeds(SeedRange range) {
    var scaled = swarm.of(range);
    return LongStream.concat(seed.stream(), LongStream.rangeClosed(scaled.first(), scaled.last()))
        .distinct();
  }

  /// Returns the changed source files below `root`, with the bug, by class name.
  Map<String, String> mutated(Path root) {
    var sources = new TreeMap<String, String>();
    for (var file : files) {
      try {
        sources.put(file.className(), file.apply(Files.readString(root.resolve(file.path()))));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return sources;
  }

  static void need(boolean holds, String name, String otherwise) {
    if (!holds) {
      throw new Mismatch(name + " " + otherwise);
    }
  }
}
