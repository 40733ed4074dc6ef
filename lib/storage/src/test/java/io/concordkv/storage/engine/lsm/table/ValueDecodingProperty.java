package io.concordkv.storage.engine.lsm.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.Findings;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.run.ValueReference;
import io.concordkv.testkit.DecoderFuzzer;
import io.concordkv.testkit.Simulation;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Malformed parts of a value file with valid checksums.
final class ValueDecodingProperty {
  private static final long ID = 8;
  private static final String PATH = ValueFileFormat.path("", ID).substring(1);
  private static final List<Bytes> VALUES =
      List.of(Bytes.of("a large value"), Bytes.of("another".repeat(60)), Bytes.of("one"));

  /// The parts with a checksum of their own.
  enum Part {
    VALUE,
    LENGTHS,
    FOOTER
  }

  private final FileSystem files = new Simulation(1).env("n1").files();

  @Test
  void parts_put_together_again_are_the_value_file() {
    var writer = new ValueFileWriter(files, ".", ID, Compression.NONE);
    VALUES.forEach(writer::add);
    writer.finish();
    var written = content();
    for (var part : Part.values()) {
      forge(part, whole(part));
      assertThat(content()).as("%s", part).isEqualTo(written);
      assertThat(readAll()).isEqualTo(VALUES.size());
    }
  }

  @ParameterizedTest
  @EnumSource
  void another_part_under_a_right_checksum_is_refused_or_read_as_it_is(Part part) {
    DecoderFuzzer.check(
        2000,
        List.of(whole(part)),
        body -> {
          forge(part, body);
          return readAll();
        });
  }

  @Test
  void another_reference_of_a_table_is_refused_or_read_as_it_is() {
    var valid = ValueReference.withoutHead(ID, 18, 300).encoded();
    DecoderFuzzer.check(
        2000,
        List.of(valid),
        encoded -> {
          forge(Part.VALUE, whole(Part.VALUE));
          var file = ValueFile.alone(files, ".", PATH);
          try {
            return file.read(ValueReference.decode(encoded));
          } finally {
            file.close();
          }
        });
  }

  /// Reads the file in every way. Returns the number of values.
  private int readAll() {
    var file = ValueFile.alone(files, ".", PATH);
    try {
      ValueFileVerifier.check(
          files,
          ".",
          new ValueFileUsage(ID, file.bytes(), file.bytes()),
          FileCopies.NONE,
          new Findings(_ -> {}));
      var references = file.references();
      references.forEach(file::stored);
      return references.size();
    } finally {
      file.close();
    }
  }

  /// The decoded part of an intact file.
  private static Bytes whole(Part part) {
    return switch (part) {
      case VALUE -> VALUES.get(1);
      case LENGTHS -> lengths();
      case FOOTER -> footer().slice(0, 28);
    };
  }

  private static Bytes lengths() {
    var out = new ByteWriter().varint(VALUES.size());
    VALUES.forEach(value -> out.varint(value.length() + BlockCodec.TRAILER_BYTES));
    return out.finish();
  }

  private static Bytes footer() {
    int at = VALUES.stream().mapToInt(value -> value.length() + BlockCodec.TRAILER_BYTES).sum();
    int length = lengths().length() + BlockCodec.TRAILER_BYTES;
    return new ValueFileFormat.Footer(new BlockHandle(at, length)).encoded(ID, at + length);
  }

  private void forge(Part part, Bytes body) {
    var out = new ByteWriter();
    for (int i = 0; i < VALUES.size(); i++) {
      append(out, part == Part.VALUE && i == 1 ? body : VALUES.get(i));
    }
    int lengthsAt = out.size();
    append(out, part == Part.LENGTHS ? body : lengths());
    var lengths = new BlockHandle(lengthsAt, out.size() - lengthsAt);
    var footer = new ValueFileFormat.Footer(lengths).encoded(ID, out.size()).toArray();
    if (part == Part.FOOTER) {
      body.slice(0, Math.min(28, body.length())).copyTo(footer, 0);
      ByteBuffer.wrap(footer).putInt(28, BlockCodec.crc(footer, 0, 28, ID, out.size()));
    }
    out.raw(Bytes.wrap(footer));
    try (var file = files.open(PATH, FileSystem.Mode.WRITE)) {
      file.truncate(0);
      file.write(0, out.finish().toByteBuffer());
    }
  }

  private static void append(ByteWriter out, Bytes body) {
    var codec = new BlockCodec(Compression.NONE);
    out.raw(Bytes.copyOf(codec.pack(body, false, ID, out.size())));
  }

  private Bytes content() {
    try (var file = files.open(PATH, FileSystem.Mode.READ)) {
      var content = ByteBuffer.allocate((int) file.size());
      file.read(0, content);
      return Bytes.wrap(content.array());
    }
  }
}
