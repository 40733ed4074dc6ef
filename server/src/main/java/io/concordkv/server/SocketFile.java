package io.concordkv.server;

import java.io.IOException;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/// The file of a Unix socket. A killed server leaves it behind, and no other can then listen there.
final class SocketFile {
  private SocketFile() {}

  /// Deletes the file that a former server left.
  ///
  /// @throws IOException if it is another file, or if a server listens there
  static void prepare(SocketAddress address) throws IOException {
    if (!(address instanceof UnixDomainSocketAddress unix)
        || !Files.exists(unix.getPath(), LinkOption.NOFOLLOW_LINKS)) {
      return;
    }
    var file = unix.getPath();
    if (Files.isRegularFile(file) || Files.isDirectory(file)) {
      throw new IOException("Failed to bind to " + file + ": it exists and is not a socket");
    }
    if (answers(unix)) {
      throw new IOException("Failed to bind to " + file + ": another server listens there");
    }
    Files.delete(file);
  }

  private static boolean answers(UnixDomainSocketAddress address) {
    try (var socket = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      return socket.connect(address);
    } catch (IOException e) {
      return false;
    }
  }

  /// Deletes the file after the socket was closed.
  static void remove(ListenAddress listen) {
    if (listen.address() instanceof UnixDomainSocketAddress unix) {
      remove(unix.getPath());
    }
  }

  private static void remove(Path file) {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      // The next server deletes it.
    }
  }
}
