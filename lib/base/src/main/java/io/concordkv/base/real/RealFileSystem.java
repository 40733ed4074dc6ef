package io.concordkv.base.real;

import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The files of the platform below one directory.
final class RealFileSystem implements FileSystem {
  private static final int COPY_BYTES = 256 << 10;

  private final Path root;
  private final RealOpenFiles open;

  /// Whether a layer above reads encrypted files.
  private final boolean layered;

  private RealFileSystem(Path root, boolean layered, RealOpenFiles open) {
    this.open = open;
    this.root = root;
    this.layered = layered;
  }

  static RealFileSystem raw(Path directory) {
    return new RealFileSystem(directory.toAbsolutePath().normalize(), true, new RealOpenFiles());
  }

  /// The files in `directory`, with the layer for them.
  ///
  /// @param creates whether to create a missing directory
  static FileSystem layered(Path directory, boolean creates) {
    return layered(directory, creates, new RealOpenFiles());
  }

  /// @param open gets each file while it is open
  static FileSystem layered(Path directory, boolean creates, RealOpenFiles open) {
    var layer = FileLayers.of(directory);
    var files = new RealFileSystem(directory.toAbsolutePath().normalize(), layer != null, open);
    if (creates) {
      files.createDirectories(".");
    }
    return layer == null ? files : layer.apply(files);
  }

  /// Throws if the file `path` exists in encrypted form only. Otherwise an encrypted store would
  /// look like an empty one.
  private void refuseEncrypted(String path) {
    if (!layered && Files.exists(resolve(path + EncryptedNames.SUFFIX))) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          describe(path)
              + " is encrypted, and no key is given. Name the keys with --encryption-key-file or"
              + " --encryption-key-command, or in the variable CONCORD_ENCRYPTION_KEY_FILE or"
              + " CONCORD_ENCRYPTION_KEY_COMMAND. Nothing was changed");
    }
  }

  @Override
  public StoredFile open(String path, Mode mode) {
    if (mode != Mode.READ || !Files.exists(resolve(path))) {
      refuseEncrypted(path);
    }
    try {
      return RealStoredFile.open(open, path, resolve(path), options(mode));
    } catch (IOException e) {
      throw failure("open", path, e);
    }
  }

  private static @Nullable Set<OpenOption> options(Mode mode) {
    return switch (mode) {
      case READ -> null;
      case WRITE ->
          Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE);
      case CREATE ->
          Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW);
    };
  }

  @Override
  public boolean exists(String path) {
    if (Files.exists(resolve(path))) {
      return true;
    }
    refuseEncrypted(path);
    return false;
  }

  @Override
  public @Nullable String identity(String path) {
    try {
      return String.valueOf(
          Files.readAttributes(resolve(path), BasicFileAttributes.class).fileKey());
    } catch (NoSuchFileException _) {
      return null;
    } catch (IOException e) {
      throw failure("look at", path, e);
    }
  }

  @Override
  public long size(String path) {
    try {
      return Files.size(resolve(path));
    } catch (IOException e) {
      throw failure("look at", path, e);
    }
  }

  @Override
  public void createDirectories(String path) {
    var missing = new ArrayDeque<Path>();
    for (var at = resolve(path); at != null && !Files.isDirectory(at); at = at.getParent()) {
      missing.push(at);
    }
    try {
      for (var directory : missing) {
        try {
          Files.createDirectory(directory, ownerOnly(directory));
        } catch (FileAlreadyExistsException e) {
          if (!Files.isDirectory(directory)) {
            throw e;
          }
        }
        var parent = directory.getParent();
        if (parent != null) {
          sync(parent);
        }
      }
    } catch (IOException e) {
      throw failure("create directory", path, e);
    }
  }

  /// Only the owner has access, whatever the umask.
  private static FileAttribute<?>[] ownerOnly(Path directory) {
    if (!directory.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      return new FileAttribute<?>[0];
    }
    var permissions = PosixFilePermissions.fromString("rwx------");
    return new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(permissions)};
  }

  @Override
  public List<String> list(String directory) {
    try (var names = Files.list(resolve(directory))) {
      return names.map(path -> path.getFileName().toString()).sorted().toList();
    } catch (IOException e) {
      throw failure("list", directory, e);
    }
  }

  @Override
  public void rename(String from, String to) {
    try {
      Files.move(resolve(from), resolve(to), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw failure("rename to " + to + " the file", from, e);
    }
  }

  /// Copies the file if the file system refuses a link: between mounts, without link support, with
  /// too many links, or for a file of another owner.
  @Override
  public void link(String from, String to) {
    try {
      Files.createLink(resolve(to), resolve(from));
    } catch (NoSuchFileException | FileAlreadyExistsException e) {
      throw failure("link to " + to + " the file", from, e);
    } catch (UnsupportedOperationException | IOException _) {
      copy(from, to);
    }
  }

  private void copy(String from, String to) {
    var target = resolve(to);
    boolean whole = false;
    try (var source = RealChannels.open(resolve(from), Set.of(StandardOpenOption.READ));
        var copy =
            RealChannels.open(
                target, Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW))) {
      try {
        var buffer = ByteBuffer.allocate(COPY_BYTES);
        for (long at = 0; RealChannels.bytesOf(source.read(buffer.clear(), at)) >= 0; ) {
          at += RealChannels.bytesOf(copy.write(buffer.flip(), at));
        }
        copy.force(true);
        whole = true;
      } finally {
        if (!whole) {
          Files.delete(target);
        }
      }
    } catch (IOException e) {
      throw failure("copy to " + to + " the file", from, e);
    }
  }

  @Override
  public void delete(String path) {
    try {
      Files.delete(resolve(path));
    } catch (IOException e) {
      throw failure("delete", path, e);
    }
  }

  @Override
  public void syncDirectory(String directory) {
    try {
      sync(resolve(directory));
    } catch (IOException e) {
      throw failure("sync directory", directory, e);
    }
  }

  private static void sync(Path directory) throws IOException {
    try (var channel = RealChannels.open(directory, Set.of(StandardOpenOption.READ))) {
      channel.force(true);
    }
  }

  @Override
  public AutoCloseable lock(String path) {
    return lock(path, false);
  }

  @Override
  public AutoCloseable lockForReading(String path) {
    return lock(path, true);
  }

  private AutoCloseable lock(String path, boolean shared) {
    try {
      var lock = RealFileLocks.lock(resolve(path), shared);
      if (lock != null) {
        return lock;
      }
    } catch (IOException e) {
      throw failure("lock", path, e);
    }
    throw new FileException(FileException.Kind.LOCKED, "lock", describe(path), null);
  }

  @Override
  public long usableSpace() {
    if (FreeInodes.areScarce(root)) {
      return 0;
    }
    // A `FileStore` needs the table of mounts, which not every container has.
    var directory = root.toFile();
    long usable = directory.getUsableSpace();
    return usable == 0 && directory.getTotalSpace() == 0 ? Long.MAX_VALUE / 2 : usable;
  }

  @Override
  public String describe(String path) {
    return resolve(path).toString();
  }

  private Path resolve(String path) {
    var resolved = root.resolve(path).normalize();
    Check.that(resolved.startsWith(root), "a path stays below the node's directory");
    return resolved;
  }

  static FileException failure(String operation, String path, IOException cause) {
    var kind =
        switch (cause) {
          case NoSuchFileException _ -> FileException.Kind.NOT_FOUND;
          case FileAlreadyExistsException _ -> FileException.Kind.EXISTS;
          case DirectoryNotEmptyException _ -> FileException.Kind.EXISTS;
          default ->
              FullDisk.isNamedBy(cause) ? FileException.Kind.NO_SPACE : FileException.Kind.FAILED;
        };
    return new FileException(kind, operation, path, cause);
  }
}
