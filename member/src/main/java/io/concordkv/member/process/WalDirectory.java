package io.concordkv.member.process;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.real.RealEnv;
import io.concordkv.node.members.MemberIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;

/// Places the log in the directory of `--wal-dir`, for example on another disk: `wal` in the data
/// directory becomes a symbolic link to it.
public final class WalDirectory {
  private static final FileAttribute<?> PRIVATE =
      PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

  private WalDirectory() {}

  /// @param walDir the directory of the log, or empty if the log stays in the data directory
  public static void link(Path dataDir, String walDir) {
    if (walDir.isEmpty()) {
      return;
    }
    var link = dataDir.resolve("wal");
    var target = Path.of(walDir).toAbsolutePath().normalize();
    try {
      if (Files.exists(link, LinkOption.NOFOLLOW_LINKS)) {
        if (!Files.exists(link) || !Files.isSameFile(link, target)) {
          throw refused(
              "the log of this member is in %s, not in %s as --wal-dir says. Correct --wal-dir; or stop the member, move the files, and make %s a link to the new place"
                  .formatted(
                      Files.isSymbolicLink(link) ? Files.readSymbolicLink(link) : link,
                      target,
                      link));
        }
        return;
      }
      if (MemberIdentity.isSettled(RealEnv.filesUnder(dataDir))) {
        throw refused(
            "the log of this member is missing: there is no " + link + ", but the member has data");
      }
      var _ = Files.createDirectories(target, PRIVATE);
      var _ = Files.createDirectories(dataDir, PRIVATE);
      if (!Files.exists(link)) {
        var _ = Files.createSymbolicLink(link, target);
      }
    } catch (IOException e) {
      throw refused("cannot use --wal-dir=" + walDir + ": " + e);
    }
  }

  /// Removes the link, if there is one. The directory of the log stays.
  public static void unlink(Path dataDir) {
    var link = dataDir.resolve("wal");
    try {
      if (Files.isSymbolicLink(link)) {
        Files.delete(link);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot remove " + link, e);
    }
  }

  private static ConcordException refused(String why) {
    return new ConcordException(ErrorCode.CLUSTER_ID_MISMATCH, why);
  }
}
