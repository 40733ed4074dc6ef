package io.concordkv.cli.overload;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.concurrent.locks.LockSupport;

/// A Java agent that holds heap which no budget sees, as a leak would. The length of a file tells
/// it the number of MiB.
public final class HeapBallast {
  private static final int ARRAYS_OF_MEBIBYTE = 128;
  private static final long PAUSE_NANOS = 20_000_000;

  private HeapBallast() {}

  public static void premain(String file) {
    var _ = Thread.ofPlatform().daemon().start(() -> follow(Path.of(file)));
  }

  private static void follow(Path file) {
    var held = new ArrayDeque<byte[][]>();
    try {
      while (true) {
        while (held.size() > Files.size(file)) {
          held.removeLast();
        }
        if (held.size() < Files.size(file)) {
          held.add(new byte[ARRAYS_OF_MEBIBYTE][(1 << 20) / ARRAYS_OF_MEBIBYTE]);
        }
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
