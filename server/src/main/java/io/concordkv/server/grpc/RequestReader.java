package io.concordkv.server.grpc;

import io.grpc.Status;
import io.grpc.StatusException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Objects;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;

/// Cuts the bytes of a stream into its messages. Each has a prefix: a byte that says whether it is
/// compressed, and its length in four bytes. The borders of frames mean nothing.
///
/// The reader holds only bytes that have arrived, so a length in a prefix costs no memory.
final class RequestReader {
  static final int PREFIX_BYTES = 5;

  /// The memory of a part beside its bytes.
  private static final int PART_BYTES = 48;

  private static final int INFLATION_STEP_BYTES = 4 << 10;

  /// Gives the reader the memory to decompress a message.
  interface Admission {
    /// Throws if the reader may not hold `totalBytes`.
    void reserve(long totalBytes) throws StatusException;
  }

  /// Parts are linked, because the array of a queue would keep its largest size.
  private static final class Part {
    final byte[] bytes;
    @Nullable Part next;

    Part(byte[] bytes) {
      this.bytes = bytes;
    }
  }

  private final int limitBytes;
  private final boolean gzip;
  private @Nullable Part first;
  private @Nullable Part last;
  private int parts;

  /// The bytes of the first part that have been read.
  private int offset;

  private long unreadBytes;

  /// The length in the prefix of the next message; -1 until that is read.
  private int length = -1;

  private boolean compressed;
  private int takenBytes;

  /// @param limitBytes limit of a message, before and after decompression
  /// @param gzip whether messages may be compressed
  RequestReader(int limitBytes, boolean gzip) {
    this.limitBytes = limitBytes;
    this.gzip = gzip;
  }

  void add(byte[] bytes) {
    if (bytes.length == 0) {
      return;
    }
    var part = new Part(bytes);
    if (last == null) {
      first = part;
    } else {
      last.next = part;
    }
    last = part;
    parts++;
    unreadBytes += bytes.length;
  }

  /// Whether the next message is complete. Throws for an invalid prefix.
  boolean hasMessage() throws StatusException {
    if (length < 0 && unreadBytes >= PREFIX_BYTES) {
      var prefix = read(PREFIX_BYTES);
      long announced = 0;
      for (int i = 1; i < PREFIX_BYTES; i++) {
        announced = (announced << Byte.SIZE) | (prefix[i] & 0xFF);
      }
      compressed = prefix[0] == 1;
      if (compressed && !gzip) {
        throw invalid("compressed flag set with identity or empty encoding");
      } else if (!compressed && prefix[0] != 0) {
        throw invalid("received unexpected payload format " + (prefix[0] & 0xFF));
      } else if (announced > limitBytes) {
        throw tooLarge("", announced);
      }
      length = (int) announced;
    }
    return length >= 0 && unreadBytes >= length;
  }

  /// The size of the next message on the wire. Needs [#hasMessage()].
  int messageBytes() {
    return length;
  }

  /// Removes the next message, and returns it uncompressed. Needs [#hasMessage()].
  byte[] take(Admission admission) throws StatusException {
    var message = read(length);
    takenBytes = length;
    length = -1;
    return compressed ? inflate(message, admission) : message;
  }

  /// The size on the wire of the message that was taken last.
  int takenBytes() {
    return takenBytes;
  }

  /// The bytes that have arrived and are not taken, without the prefix of the next message.
  long unreadBytes() {
    return unreadBytes;
  }

  /// Whether no part of a message is left.
  boolean isEmpty() {
    return length < 0 && unreadBytes == 0;
  }

  long memoryBytes() {
    return offset + unreadBytes + (long) PART_BYTES * parts;
  }

  void clear() {
    first = null;
    last = null;
    parts = 0;
    offset = 0;
    unreadBytes = 0;
    length = -1;
  }

  private byte[] read(int count) {
    var bytes = new byte[count];
    for (int done = 0; done < count; ) {
      var part = Objects.requireNonNull(first);
      int step = Math.min(count - done, part.bytes.length - offset);
      System.arraycopy(part.bytes, offset, bytes, done, step);
      done += step;
      offset += step;
      if (offset == part.bytes.length) {
        first = part.next;
        last = first == null ? null : last;
        parts--;
        offset = 0;
      }
    }
    unreadBytes -= count;
    return bytes;
  }

  /// The first pass keeps nothing. It finds the size, which a sender can state wrongly.
  private byte[] inflate(byte[] message, Admission admission) throws StatusException {
    try (var counted = new GZIPInputStream(new ByteArrayInputStream(message));
        var in = new GZIPInputStream(new ByteArrayInputStream(message))) {
      var step = new byte[INFLATION_STEP_BYTES];
      int size = 0;
      for (int read = 0; read >= 0; read = counted.read(step)) {
        size += read;
        if (size > limitBytes) {
          throw tooLarge("after decompression ", limitBytes + 1L);
        }
      }
      admission.reserve(memoryBytes() + message.length + size);
      var inflated = new byte[size];
      int _ = in.readNBytes(inflated, 0, size);
      return inflated;
    } catch (IOException e) {
      throw invalid("failed to decompress the received message: " + e.getMessage());
    }
  }

  // The texts are those of a server in Go.

  private StatusException tooLarge(String when, long bytes) {
    return Status.RESOURCE_EXHAUSTED
        .withDescription(
            "grpc: received message %slarger than max (%d vs. %d)"
                .formatted(when, bytes, limitBytes))
        .asException();
  }

  private static StatusException invalid(String why) {
    return Status.INTERNAL.withDescription("grpc: " + why).asException();
  }
}
