package io.concordkv.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.cipher.EncryptedFileSystem;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("scaled")
@Tag("heavy")
class EncryptedFileSystemTest extends FileSystemContract {
  private static final EncryptionKeys OLD = SimEncryption.key("old");
  private static final EncryptionKeys NEW = SimEncryption.key("new");
  private static final EncryptionKeys BOTH =
      EncryptionKeys.parse(OLD.newest().line() + "\n" + NEW.newest().line(), "both");

  private final SplittableRandom chance = new SplittableRandom(7);
  private Simulation simulation = new Simulation(1);
  private FileSystem plain = simulation.env("n1").files();
  private FileSystem files = encrypted(OLD);

  private FileSystem encrypted(EncryptionKeys keys) {
    return new EncryptedFileSystem(plain, keys, this::entropy);
  }

  private byte[] entropy(int bytes) {
    var drawn = new byte[bytes];
    chance.nextBytes(drawn);
    return drawn;
  }

  @BeforeEach
  void begin() {
    simulation = new Simulation(1);
    restart(OLD);
  }

  private void restart(EncryptionKeys keys) {
    plain = simulation.env("n1").files();
    files = encrypted(keys);
  }

  private SimDisk disk() {
    return simulation.disk("n1");
  }

  @Override
  FileSystem files() {
    return files;
  }

  /// Blocks of the file: whole ones, parts of them, and bytes that cross their borders.
  @Test
  void synced_bytes_outside_of_a_torn_write_survive_a_power_cut() {
    Gen.check(
        Repetitions.seeds(20, 400),
        gen -> {
          simulation = new Simulation(gen.seed());
          restart(OLD);
          var synced = new byte[0];
          for (int life = 0; life < 4; life++) {
            synced = live(gen, synced);
          }
        });
  }

  /// Writes and syncs at random, cuts the power and compares. Returns the content afterwards.
  private byte[] live(Gen gen, byte[] before) {
    var synced = before;
    var now = before.clone();
    int from = Integer.MAX_VALUE;
    int to = 0;
    try (var file = files.open("f", Mode.WRITE)) {
      same(content(file), before);
      for (int i = gen.below(12); i > 0; i--) {
        int at = gen.oneIn(3) ? gen.below(20_000) : now.length;
        var bytes = entropy(gen.oneIn(4) ? gen.below(9000) : 1 + gen.below(300));
        file.write(at, ByteBuffer.wrap(bytes));
        if (bytes.length > 0) {
          now = Arrays.copyOf(now, Math.max(now.length, at + bytes.length));
          System.arraycopy(bytes, 0, now, at, bytes.length);
          from = Math.min(from, at);
          to = Math.max(to, at + bytes.length);
        }
        var found = content(file);
        same(found, now);
        now = found;
        if (gen.flag()) {
          file.sync();
          plain.syncDirectory("");
          synced = now.clone();
          from = Integer.MAX_VALUE;
          to = 0;
        }
      }
    }
    simulation.powerCut("n1");
    restart(OLD);
    if (synced.length == 0) {
      // Whatever is left was never synced.
      if (files.exists("f")) {
        files.delete("f");
        plain.syncDirectory("");
      }
      return synced;
    }
    try (var file = files.open("f", gen.flag() ? Mode.READ : Mode.WRITE)) {
      var left = content(file);
      assertThat(left.length).isBetween(synced.length, now.length);
      for (int i = 0; i < synced.length; i++) {
        // The first write to a block may damage its zeros, which were never written.
        boolean first = synced[i] == 0 && i / 4096 >= from / 4096 && i / 4096 <= to / 4096;
        if ((i < from || i >= to) && !first) {
          assertThat(left[i]).as("byte %d, outside of %d to %d", i, from, to).isEqualTo(synced[i]);
        }
      }
      return left;
    }
  }

  /// The rest of a torn block may be damaged instead of zeros when the file grows.
  private static void same(byte[] found, byte[] expected) {
    assertThat(found).hasSize(expected.length);
    for (int i = 0; i < found.length; i++) {
      if (found[i] != expected[i] && !(found[i] == -1 && expected[i] == 0)) {
        throw new AssertionError("byte " + i + " is " + found[i] + ", not " + expected[i]);
      }
    }
  }

  @Test
  void no_plain_content_is_on_the_disk_and_equal_content_looks_different() {
    var text = "a secret that nobody may read ".repeat(1000);
    for (var name : new String[] {"a", "b"}) {
      write(name, text);
    }
    assertThat(disk().paths()).containsExactly("a.enc", "b.enc");
    var first = disk().content("a.enc");
    assertThat(Bytes.wrap(first).toUtf8()).doesNotContain("secret").doesNotContain("nobody");
    var second = Arrays.copyOfRange(disk().content("b.enc"), 8192, first.length);
    assertThat(Arrays.copyOfRange(first, 8192, first.length)).isNotEqualTo(second);
    assertThat(read("a")).isEqualTo(text);
  }

  @Test
  void a_changed_byte_is_never_read_as_content() {
    var text = "0123456789".repeat(900);
    write("a", text.substring(0, 5000));
    try (var file = files.open("a", Mode.WRITE)) {
      for (int at = 5000; at < text.length(); at += 500) {
        file.write(at, Bytes.of(text.substring(at, at + 500)).toByteBuffer());
        file.sync();
      }
    }
    int size = disk().content("a.enc").length;
    int refused = 0;
    for (int at = 8192; at < size; at += 7) {
      disk().corrupt("a.enc", at, 1 << at % 8);
      var found = readBytes("a");
      if (!Arrays.equals(found, Bytes.of(text).toArray())) {
        refused++;
        for (int i = 0; i < found.length; i++) {
          assertThat(found[i] == text.charAt(i) || found[i] == 0 || found[i] == -1).isTrue();
        }
      }
      disk().corrupt("a.enc", at, 1 << at % 8);
    }
    assertThat(refused).isGreaterThan((size - 8192) / 7 * 9 / 10);
  }

  @Test
  void blocks_cannot_be_swapped_or_moved_to_another_file() {
    write("a", "a".repeat(4096) + "b".repeat(4096));
    write("b", "c".repeat(8192));
    var content = disk().content("a.enc");
    int stored = (content.length - 8192) / 2;
    try (var file = plain.open("a.enc", Mode.WRITE)) {
      file.write(8192, ByteBuffer.wrap(content, 8192 + stored, stored));
    }
    assertThat(readBytes("a"))
        .startsWith(filler(4096))
        .endsWith(Bytes.of("b".repeat(4096)).toArray());
    try (var file = plain.open("a.enc", Mode.WRITE)) {
      file.write(8192, ByteBuffer.wrap(disk().content("b.enc"), 8192, stored));
    }
    assertThat(readBytes("a")).startsWith(filler(4096));
  }

  private static byte[] filler(int bytes) {
    var filler = new byte[bytes];
    Arrays.fill(filler, (byte) -1);
    return filler;
  }

  @Test
  void one_damaged_copy_of_the_header_costs_nothing() {
    write("a", "content");
    disk().corrupt("a.enc", 20, 1);
    assertThat(read("a")).isEqualTo("content");
    disk().corrupt("a.enc", 8192 - 500, 1);
    assertThat(readBytes("a")).isEqualTo(filler(7));
  }

  @Test
  void a_missing_key_is_named_and_nothing_changes() {
    write("a", "content");
    var before = disk().content("a.enc");
    restart(NEW);
    for (var mode : new Mode[] {Mode.READ, Mode.WRITE}) {
      assertThatThrownBy(() -> files.open("a", mode))
          .isInstanceOf(ConcordException.class)
          .hasMessageContaining(
              "a.enc is encrypted with the key old, which is not in the simulation");
    }
    restart(EncryptionKeys.parse("old " + "ab".repeat(32), "another file"));
    assertThatThrownBy(() -> files.open("a", Mode.READ))
        .hasMessageContaining("the key old in another file is not the one");
    assertThat(disk().content("a.enc")).isEqualTo(before);
    assertThat(disk().paths()).containsExactly("a.enc");
    restart(BOTH);
    assertThat(read("a")).isEqualTo("content");
  }

  @Test
  void plain_files_and_files_of_an_old_key_are_encrypted_when_they_are_written() {
    for (var name : new String[] {"plain", "replaced", "read"}) {
      write(plain, name, "old " + name);
    }
    write("keyed", "old keyed");
    restart(BOTH);
    assertThat(files.list("")).containsExactly("keyed", "plain", "read", "replaced");
    for (var name : files.list("")) {
      assertThat(read(name)).isEqualTo("old " + name);
    }
    try (var file = files.open("plain", Mode.WRITE)) {
      file.write(0, Bytes.of("new").toByteBuffer());
    }
    files.open("keyed", Mode.WRITE).close();
    write("fresh", "fresh");
    files.rename("fresh", "replaced");
    assertThat(read("plain")).isEqualTo("new plain");
    assertThat(read("replaced")).isEqualTo("fresh");
    assertThat(disk().paths()).containsExactly("keyed.enc", "plain.enc", "read", "replaced.enc");
    restart(NEW);
    assertThat(read("keyed")).isEqualTo("old keyed");
    files.delete("plain");
    files.delete("read");
    assertThat(files.list("")).containsExactly("keyed", "replaced");
  }

  @Test
  void a_replacement_of_a_plain_file_survives_a_power_cut_at_each_operation() {
    for (int operation = 1; operation < 40; operation++) {
      simulation = new Simulation(operation);
      restart(OLD);
      write(plain, "CURRENT", "old");
      plain.syncDirectory("");
      disk().powerCutAtOperation(operation);
      boolean finished = false;
      try {
        write("next", "new");
        files.rename("next", "CURRENT");
        files.syncDirectory("");
        finished = true;
      } catch (PowerCut _) {
        // The files are compared below.
      }
      simulation.powerCut("n1");
      restart(OLD);
      assertThat(read("CURRENT")).isIn("new", finished ? "new" : "old");
    }
  }

  private void write(String path, String text) {
    write(files, path, text);
  }

  private static void write(FileSystem files, String path, String text) {
    try (var file = files.open(path, Mode.WRITE)) {
      file.write(0, Bytes.of(text).toByteBuffer());
      file.sync();
    }
  }

  private String read(String path) {
    return Bytes.wrap(readBytes(path)).toUtf8();
  }

  private byte[] readBytes(String path) {
    try (var file = files.open(path, Mode.READ)) {
      return content(file);
    }
  }

  private static byte[] content(StoredFile file) {
    var content = ByteBuffer.allocate((int) file.size());
    file.read(0, content);
    return content.array();
  }
}
