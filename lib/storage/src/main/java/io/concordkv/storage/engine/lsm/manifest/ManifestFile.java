package io.concordkv.storage.engine.lsm.manifest;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// The format of a manifest file: a header, then records. The checksum of a record covers its
/// position and the number of the manifest, so stale bytes never pass for a record.
final class ManifestFile {
  /// "CKVMANIF"
  private static final long MAGIC = 0x434B564D414E4946L;

  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 24;

  /// The length before and the checksum after the payload.
  private static final int FRAME_BYTES = 8;

  /// The size of a confirmation; every other record is longer.
  private static final int CONFIRMATION_BYTES = FRAME_BYTES + 1;

  private static final int MAX_BYTES = 1 << 30;

  private static final int EDIT = 1;
  private static final int CONFIRMATION = 2;

  /// The kind of an edit whose tables have tagged parts.
  private static final int EDIT_WITH_PARTS = 3;

  private static final String PREFIX = "manifest-";

  private ManifestFile() {}

  static String name(long number) {
    return PREFIX + "%016x".formatted(number);
  }

  static String path(String directory, long number) {
    return directory + "/" + name(number);
  }

  static boolean isManifest(String name) {
    return name.matches(PREFIX + "[0-7][0-9a-f]{15}");
  }

  static long number(String name) {
    return Long.parseLong(name.substring(PREFIX.length()), 16);
  }

  static Bytes header(long number) {
    var out = new ByteWriter(HEADER_BYTES).u64(MAGIC).u32(VERSION).u64(number);
    return out.u32(out.crc(0)).finish();
  }

  static Bytes edit(ManifestEdit edit, long number, long position) {
    long keyBytes = 0;
    for (var added : edit.added()) {
      keyBytes += added.table().smallest().length() + added.table().largest().length() + 128;
    }
    var out =
        new ByteWriter(Math.toIntExact(256 + keyBytes))
            .u32(0)
            .u8(edit.hasParts() ? EDIT_WITH_PARTS : EDIT);
    edit.write(out);
    return close(out, number, position);
  }

  /// Confirms that all earlier records are durable.
  static Bytes confirmation(long number, long position) {
    return close(new ByteWriter(32).u32(0).u8(CONFIRMATION), number, position);
  }

  /// Whether the file ends with a confirmation, so that all its edits are durable.
  static boolean isConfirmed(FileSystem files, String directory, long number) {
    var content = load(files, path(directory, number));
    int last = content.length() - CONFIRMATION_BYTES;
    var payload = last < HEADER_BYTES ? null : record(content, number, last);
    return payload != null && payload.at(0) == CONFIRMATION;
  }

  /// The edits of a manifest, without a torn one at the end.
  static List<ManifestEdit> read(FileSystem files, String directory, long number) {
    var path = path(directory, number);
    var content = load(files, path);
    if (content.length() < HEADER_BYTES || !content.slice(0, HEADER_BYTES).equals(header(number))) {
      throw damaged(path, 0, "the header is not one of a manifest");
    }
    var edits = new ArrayList<ManifestEdit>();
    boolean confirmed = false;
    int position = HEADER_BYTES;
    while (position < content.length()) {
      var payload = record(content, number, position);
      if (payload == null && isBehindConfirmation(content, number, position)) {
        position += CONFIRMATION_BYTES;
        continue;
      }
      if (payload == null) {
        break;
      }
      var in = new ByteReader(payload);
      switch (in.u8()) {
        case EDIT -> edits.add(edit(in, false, path, position));
        case EDIT_WITH_PARTS -> edits.add(edit(in, true, path, position));
        case CONFIRMATION -> confirmed = true;
        default -> throw damaged(path, position, "an unknown kind of record");
      }
      position += payload.length() + FRAME_BYTES;
    }
    // Only the last write can be torn, so no valid record may follow.
    for (int behind = position + 1; behind < content.length(); behind++) {
      if (record(content, number, behind) != null) {
        throw damaged(path, position, "the record is damaged, and others follow it");
      }
    }
    if (!confirmed) {
      throw damaged(path, position, "the manifest ends too early");
    }
    return edits;
  }

  private static ManifestEdit edit(ByteReader in, boolean parts, String path, int position) {
    try {
      return ManifestEdit.read(in, parts);
    } catch (CorruptionError malformed) {
      throw damaged(path, position, "the record is no edit: " + malformed.getMessage());
    }
  }

  static CorruptionError damaged(String path, long position, String why) {
    return new CorruptionError(path, position, why + CorruptionError.ADVICE);
  }

  /// All valid edits, with damage between them ignored.
  static List<ManifestEdit> salvage(FileSystem files, String directory, long number) {
    var content = load(files, path(directory, number));
    var edits = new ArrayList<ManifestEdit>();
    for (int position = 0; position < content.length(); ) {
      var payload = record(content, number, position);
      if (payload != null && payload.at(0) != CONFIRMATION) {
        boolean parts = payload.at(0) == EDIT_WITH_PARTS;
        try {
          edits.add(ManifestEdit.read(new ByteReader(payload.slice(1)), parts));
        } catch (CorruptionError malformed) {
          // The caller has reported the damage already.
        }
      }
      position += payload == null ? 1 : payload.length() + FRAME_BYTES;
    }
    return edits;
  }

  /// A confirmation is synced with the next edit. So a power cut may lose it and keep that edit,
  /// which implies the same.
  private static boolean isBehindConfirmation(Bytes content, long number, int position) {
    return position + CONFIRMATION_BYTES < content.length()
        && record(content, number, position + CONFIRMATION_BYTES) != null;
  }

  /// The payload of the record at `position`; null if it is not valid.
  private static @Nullable Bytes record(Bytes content, long number, int position) {
    if (content.length() - position < FRAME_BYTES + 1) {
      return null;
    }
    var in = new ByteReader(content.slice(position));
    int length = in.u32();
    if (length < 1 || length > in.remaining() - 4) {
      return null;
    }
    var payload = in.raw(length);
    return in.u32() == crc(payload, number, position) ? payload : null;
  }

  private static Bytes close(ByteWriter out, long number, long position) {
    int length = out.size() - 4;
    out.patchU32(0, length);
    var record = out.u32(0).finish();
    int crc = crc(record.slice(4, 4 + length), number, position);
    ByteBuffer.wrap(record.sharedArray()).putInt(record.sharedOffset() + 4 + length, crc);
    return record;
  }

  private static int crc(Bytes payload, long number, long position) {
    var head = new ByteWriter(32).u64(number).u64(position).varint(payload.length()).finish();
    var crc = new CRC32C();
    crc.update(head.sharedArray(), head.sharedOffset(), head.length());
    crc.update(payload.sharedArray(), payload.sharedOffset(), payload.length());
    return (int) crc.getValue();
  }

  private static Bytes load(FileSystem files, String path) {
    try (var file = files.open(path, FileSystem.Mode.READ)) {
      if (file.size() > MAX_BYTES) {
        throw damaged(path, 0, "no manifest is so large: " + file.size() + " bytes");
      }
      var buffer = ByteBuffer.allocate((int) file.size());
      file.read(0, buffer);
      return Bytes.wrap(buffer.array());
    } catch (FileException e) {
      if (e.kind() == FileException.Kind.NOT_FOUND) {
        throw damaged(path, 0, "CURRENT names it, but it is missing");
      }
      throw e;
    }
  }
}
