package io.concordkv.edge.audit;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The files of the log, named after the number of their first line. Used by one thread.
final class AuditFiles implements AutoCloseable {
  private static final String PREFIX = "audit-";
  private static final String SUFFIX = ".jsonl";

  /// Longer than any line.
  static final int TAIL_BYTES = 4 << 20;

  private final AuditRules rules;
  private final HashChain chain;

  /// The current file, or null while none is open.
  private @Nullable FileChannel file;

  /// The time at which it was opened.
  private Instant opened = Instant.EPOCH;

  /// Its size in bytes.
  private long size;

  /// The number of the next line.
  private long next = 1;

  /// The hash of the previous line.
  private String hash = HashChain.START;

  AuditFiles(AuditRules rules) {
    this.rules = rules;
    chain = new HashChain(rules.key());
  }

  /// The files in `directory`, oldest first.
  static List<Path> in(Path directory) throws IOException {
    try (var all = Files.list(directory)) {
      return all.filter(
              path -> {
                var name = path.getFileName().toString();
                return name.startsWith(PREFIX) && name.endsWith(SUFFIX);
              })
          .sorted()
          .toList();
    }
  }

  /// The number in the name of a file of the log; -1 if it has none.
  static long number(Path file) {
    var name = file.getFileName().toString();
    try {
      return Long.parseLong(name.substring(PREFIX.length(), name.length() - SUFFIX.length()));
    } catch (NumberFormatException renamed) {
      return -1;
    }
  }

  /// Continues behind the last complete line of the newest file. Cuts off an incomplete one, which
  /// the end of the process left, and states its size in the next line.
  void open(Instant now) throws IOException {
    close();
    if (!Files.isDirectory(rules.directory())) {
      Files.createDirectories(
          rules.directory(),
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }
    var files = in(rules.directory());
    long torn = 0;
    if (!files.isEmpty()) {
      torn = resume(files.getLast());
    }
    begin(now, torn);
  }

  private long resume(Path newest) throws IOException {
    try (var last = new RandomAccessFile(newest.toFile(), "rw")) {
      long from = Math.max(0, last.length() - TAIL_BYTES);
      var tail = new byte[(int) (last.length() - from)];
      last.seek(from);
      last.readFully(tail);
      var text = new String(tail, StandardCharsets.ISO_8859_1);
      int end = text.lastIndexOf('\n') + 1;
      long torn = (long) tail.length - end;
      if (torn > 0) {
        last.setLength(from + end);
      }
      if (end > 0) {
        var line = text.substring(text.lastIndexOf('\n', end - 2) + 1, end - 1);
        var known = HashChain.of(line);
        hash = known == null ? HashChain.START : known;
        next = Math.max(next, HashChain.number(line) + 1);
      }
      return torn;
    }
  }

  /// Begins a file. Its first line repeats the last hash of the file before it.
  private void begin(Instant now, long torn) throws IOException {
    close();
    trim();
    var path = rules.directory().resolve(PREFIX + "%020d".formatted(next) + SUFFIX);
    file =
        FileChannel.open(
            path,
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.APPEND),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    opened = now;
    size = file.size();
    var entry = new AuditJson().text("time", now.toString()).text("event", "opened");
    entry.text("previous", hash);
    if (torn > 0) {
      entry.number("tornBytes", torn);
    }
    append(entry.toString());
  }

  /// Deletes the oldest files, so that there is room for a whole new one.
  private void trim() throws IOException {
    var files = in(rules.directory());
    long total = rules.fileBytes();
    for (var path : files) {
      total += Files.size(path);
    }
    for (int i = 0; i < files.size() - 1 && total > rules.totalBytes(); i++) {
      total -= Files.size(files.get(i));
      Files.delete(files.get(i));
    }
  }

  /// Appends the fields of an entry.
  void write(Instant now, String fields) throws IOException {
    if (size >= rules.fileBytes()
        || Duration.between(opened, now).compareTo(rules.fileAge()) >= 0) {
      begin(now, 0);
    }
    append(fields);
  }

  private void append(String fields) throws IOException {
    if (file == null) {
      throw new IOException("the audit log is closed");
    }
    var line = chain.seal(hash, "{\"n\":" + next + "," + fields);
    var bytes = ByteBuffer.wrap((line + "\n").getBytes(StandardCharsets.UTF_8));
    size += bytes.remaining();
    while (bytes.hasRemaining()) {
      var _ = file.write(bytes);
    }
    hash = String.valueOf(HashChain.of(line));
    next++;
  }

  void sync() throws IOException {
    if (file != null) {
      file.force(false);
    }
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
      file = null;
    }
  }
}
