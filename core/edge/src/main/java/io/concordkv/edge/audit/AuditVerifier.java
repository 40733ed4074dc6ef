package io.concordkv.edge.audit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/// Checks the hash chain of an audit log over all its files.
public final class AuditVerifier {
  /// @param first the number of the first line; older ones were deleted
  /// @param last the number of the last complete line
  /// @param problem names the first broken or missing line; empty if there is none
  public record Result(long first, long last, String lastHash, String problem) {}

  private static final String PREVIOUS = "\"event\":\"opened\",\"previous\":\"";

  private final HashChain chain;

  /// The number of the first line, or 0 before it is read.
  private long first;

  /// The number of the last checked line.
  private long last;

  /// The hash of that line.
  private String hash = HashChain.START;

  private AuditVerifier(@Nullable SecretKeySpec key) {
    chain = new HashChain(key);
  }

  /// @param key the key of the log; null if it has none
  public static Result verify(Path directory, @Nullable SecretKeySpec key) throws IOException {
    var verifier = new AuditVerifier(key);
    var files = AuditFiles.in(directory);
    var problem = files.isEmpty() ? "there is no audit log in " + directory : "";
    for (int i = 0; i < files.size() && problem.isEmpty(); i++) {
      problem = verifier.read(files.get(i), i == files.size() - 1);
    }
    if (problem.isEmpty() && verifier.first == 0) {
      problem = "the audit log in " + directory + " has no complete line";
    }
    return new Result(verifier.first, verifier.last, verifier.hash, problem);
  }

  private String read(Path file, boolean newest) throws IOException {
    // A running server may append more meanwhile.
    long size = Files.size(file);
    boolean complete = endsWithNewline(file, size);
    try (var in = Files.newBufferedReader(file, StandardCharsets.ISO_8859_1)) {
      long row = 0;
      for (var bytes = in.readLine(); bytes != null && size > 0; bytes = in.readLine()) {
        size -= bytes.length() + 1L;
        row++;
        if (size < 0 && !complete) {
          // The server runs, or was killed while it wrote.
          return newest ? "" : at(file, row) + " is incomplete";
        }
        var line = new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        var problem = check(line, at(file, row));
        if (!problem.isEmpty()) {
          return problem;
        }
      }
      return row == 0 && !newest ? file + " is empty: line " + (last + 1) + " is missing" : "";
    }
  }

  private static boolean endsWithNewline(Path file, long size) throws IOException {
    try (var channel = Files.newByteChannel(file)) {
      var end = ByteBuffer.allocate(1);
      channel.position(Math.max(0, size - 1));
      return channel.read(end) < 1 || end.get(0) == '\n';
    }
  }

  private static String at(Path file, long row) {
    return "line " + row + " of " + file;
  }

  private String check(String line, String place) {
    long number = HashChain.number(line);
    if (first == 0) {
      int from = line.indexOf(PREVIOUS) + PREVIOUS.length();
      if (from < PREVIOUS.length() || line.length() < from + HashChain.HASH_CHARS) {
        return place + " is not the first line of a file: lines before it are missing";
      }
      hash = line.substring(from, from + HashChain.HASH_CHARS);
      first = number;
      last = number - 1;
    }
    if (number > last + 1) {
      return "entries " + (last + 1) + " to " + (number - 1) + " are missing before " + place;
    }
    if (number != last + 1 || !chain.follows(hash, line)) {
      return place
          + " was changed, or the key is wrong: its hash does not follow from entry "
          + last;
    }
    last = number;
    hash = String.valueOf(HashChain.of(line));
    return "";
  }
}
