package io.concordkv.node.health;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.wrapper.SteadyClock;
import io.concordkv.node.members.MemberIdentity;
import java.nio.ByteBuffer;
import java.util.Optional;

/// The file in which a member keeps its [SteadyClock] across restarts (docs/formats/identity.md). A
/// missing, old or damaged file only delays retention, so no failure is fatal. All methods block.
final class ClockFile {
  private static final String NAME = MemberIdentity.CLOCK;
  private static final int CONTENT_BYTES = 3 * Long.BYTES;

  private ClockFile() {}

  static Optional<SteadyClock.State> read(FileSystem files) {
    try (var file = files.open(NAME, FileSystem.Mode.READ)) {
      var buffer = ByteBuffer.allocate(CONTENT_BYTES + Integer.BYTES);
      file.read(0, buffer);
      var stored = Bytes.wrap(buffer.array());
      var in = new ByteReader(stored);
      var state = new SteadyClock.State(in.u64(), in.u64(), in.u64());
      return in.u32() == Crc32c.of(stored.slice(0, CONTENT_BYTES))
          ? Optional.of(state)
          : Optional.empty();
    } catch (FileException | ConcordException | CorruptionError _) {
      return Optional.empty();
    }
  }

  /// Returns the reason of a failure.
  static Optional<String> write(FileSystem files, SteadyClock.State state) {
    var out =
        new ByteWriter().u64(state.millis()).u64(state.pendingMillis()).u64(state.waitedMillis());
    var fresh = NAME + ".new";
    try {
      if (files.exists(fresh)) {
        files.delete(fresh);
      }
      try (var file = files.open(fresh, FileSystem.Mode.CREATE)) {
        file.write(0, out.u32(out.crc(0)).finish().toByteBuffer());
        file.sync();
      }
      files.rename(fresh, NAME);
      files.syncDirectory("");
      return Optional.empty();
    } catch (FileException failed) {
      return Optional.of(String.valueOf(failed.getMessage()));
    }
  }
}
