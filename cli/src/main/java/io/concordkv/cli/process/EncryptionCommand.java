package io.concordkv.cli.process;

import io.concordkv.base.ConcordException;
import io.concordkv.base.cipher.EncryptedFileSystem;
import io.concordkv.base.cipher.EncryptionKey;
import io.concordkv.base.cipher.KeyUsage;
import io.concordkv.base.env.FileException;
import io.concordkv.base.real.RealEnv;
import io.concordkv.cli.help.CommandExamples;
import io.concordkv.cli.outcome.ExitCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The commands `concord encryption`: new keys, the keys of files, and changes of all files.
public final class EncryptionCommand {
  private static final String USAGE =
      """
      Usage: concord encryption new-key ID
             concord encryption status DIR
             concord encryption renew DIR
             concord encryption decrypt DIR

      new-key prints a line for a key file: the ID and a random key. Add it at the end of the file:
      the last key encrypts new files, the others are for older ones.

      status lists the keys of the files in DIR, a data directory, store or backup, with their
      number and size. It needs no key and changes nothing. A key that is not listed for any
      directory or backup may be deleted, unless a repository of `concord backup` has used it.

      renew encrypts all files in DIR that are plain or have an older key with the newest key. No
      program may use DIR. The variable CONCORD_ENCRYPTION_KEY_FILE names the file with all keys.

      decrypt makes all files in DIR plain, under the same conditions. Start the server without keys
      afterwards.
      """;

  /// The lock files of nodes and of embedded stores.
  private static final List<String> LOCKS = List.of("lock", "LOCK", "ARCHIVE.lock");

  private static final int KEY_BYTES = 32;

  private EncryptionCommand() {}

  public static int run(List<String> arguments) {
    if (arguments.contains("--help") || arguments.contains("-h")) {
      System.out.print(USAGE + CommandExamples.section("concord encryption"));
      return ExitCode.OK.number();
    }
    if (arguments.size() != 2
        || !List.of("new-key", "status", "renew", "decrypt").contains(arguments.getFirst())) {
      System.err.print(USAGE);
      return ExitCode.BAD_ARGUMENTS.number();
    }
    try {
      if (arguments.getFirst().equals("new-key")) {
        var key = EncryptionKey.of(arguments.get(1), RealEnv.randomBytes(KEY_BYTES));
        System.out.println(key.line());
        return ExitCode.OK.number();
      }
      var directory = Path.of(arguments.get(1));
      if (!Files.isDirectory(directory)) {
        System.err.println("Error: " + DirectoryProblem.missing(directory));
        return ExitCode.IO.number();
      }
      if (Files.exists(directory.resolve("REPOSITORY"))) {
        System.err.println(
            "Error: this is a repository of `concord backup`. Its objects never change: keep all keys that it has used");
        return ExitCode.ERROR.number();
      }
      return switch (arguments.getFirst()) {
        case "status" -> status(directory);
        case "renew" ->
            change(directory, EncryptedFileSystem::renew, "files encrypted with the newest key");
        default -> change(directory, EncryptedFileSystem::decrypt, "files decrypted");
      };
    } catch (ConcordException | FileException failed) {
      System.err.println("Error: " + failed.getMessage());
      return ExitCode.ERROR.number();
    }
  }

  /// Changes all files in a directory.
  private interface Change {
    int apply(EncryptedFileSystem files, String directory, List<String> locks);
  }

  private static int change(Path directory, Change change, String done) {
    if (!(RealEnv.filesIn(directory) instanceof EncryptedFileSystem files)) {
      System.err.println("Error: name the keys in the variable CONCORD_ENCRYPTION_KEY_FILE");
      return ExitCode.BAD_ARGUMENTS.number();
    }
    files.requireKeys("");
    var locks = new ArrayList<AutoCloseable>();
    try {
      for (var name : LOCKS) {
        if (files.exists(name)) {
          locks.add(files.lock(name));
        }
      }
      System.out.println(change.apply(files, "", LOCKS) + " " + done);
      return ExitCode.OK.number();
    } finally {
      for (var lock : locks) {
        close(lock);
      }
    }
  }

  private static void close(AutoCloseable lock) {
    try {
      lock.close();
    } catch (Exception failed) {
      throw new IllegalStateException("cannot unlock the directory", failed);
    }
  }

  private static int status(Path directory) {
    var usage = KeyUsage.of(RealEnv.rawFilesIn(directory), "", LOCKS);
    System.out.println("%-24s %8s %16s".formatted("KEY", "FILES", "BYTES"));
    usage.forEach((id, count) -> {
      var name =
          switch (id) {
            case KeyUsage.PLAIN -> "(not encrypted)";
            case KeyUsage.UNREADABLE -> "(damaged header)";
            default -> id;
          };
      System.out.println("%-24s %8d %16d".formatted(name, count.files(), count.bytes()));
    });
    return ExitCode.OK.number();
  }
}
