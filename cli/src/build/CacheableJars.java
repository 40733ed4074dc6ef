import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Optional;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/// Rewrites the jars whose classes the start-up cache of JDK 25 would leave out:
///
/// - The classes of picocli have no stack maps. They get the format of Java 8, with the same
///   instructions.
/// - The jars of Bouncy Castle are signed, and each start would also verify them. They lose their
///   signatures, which only its use as a provider of ciphers could need.
///
/// The argument is the directory of the jars; picocli must be on the class path, too. A rewritten
/// jar stays as it is.
final class CacheableJars {
  private static final String NOTICE = "META-INF/MODIFIED.txt";
  private static final Pattern SIGNATURE = Pattern.compile("META-INF/[^/]+\\.(SF|RSA|DSA|EC)");
  private static final ClassFileVersion VERSION = ClassFileVersion.of(ClassFile.JAVA_8_VERSION, 0);
  private static final ClassFile FORMAT =
      ClassFile.of(ClassFile.StackMapsOption.GENERATE_STACK_MAPS);

  private interface Change {
    /// Returns the new content of a file; nothing to leave it out.
    Optional<byte[]> apply(String name, byte[] bytes) throws IOException;
  }

  private CacheableJars() {}

  public static void main(String[] arguments) throws IOException {
    var directory = Path.of(arguments[0]);
    rewriteAll(
        directory,
        "picocli-*.jar",
        "has converted these class files to the format of Java 8",
        (name, bytes) -> Optional.of(name.endsWith(".class") ? upgrade(bytes) : bytes));
    rewriteAll(
        directory,
        "bc*-jdk18on-*.jar",
        "has removed the signature of this jar",
        CacheableJars::unsign);
  }

  private static void rewriteAll(Path directory, String glob, String deed, Change change)
      throws IOException {
    var jars = new ArrayList<Path>();
    try (var found = Files.newDirectoryStream(directory, glob)) {
      found.forEach(jars::add);
    }
    for (var jar : jars) {
      rewrite(jar, "The build of ConcordKV " + deed + ".\n", change);
    }
  }

  private static void rewrite(Path jar, String notice, Change change) throws IOException {
    var converted = Path.of(jar + ".new");
    try (var in = new ZipFile(jar.toFile())) {
      if (in.getEntry(NOTICE) != null) {
        return;
      }
      try (var out =
          new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(converted)))) {
        var entries = Collections.list(in.entries());
        for (var entry : entries) {
          var bytes = change.apply(entry.getName(), in.getInputStream(entry).readAllBytes());
          if (bytes.isPresent()) {
            write(out, entry.getName(), entry, bytes.get());
          }
        }
        write(out, NOTICE, entries.getFirst(), notice.getBytes(StandardCharsets.UTF_8));
      }
    }
    Files.move(converted, jar, StandardCopyOption.ATOMIC_MOVE);
  }

  /// Leaves out the files of the signature, and the digest of each class in the manifest.
  private static Optional<byte[]> unsign(String name, byte[] bytes) throws IOException {
    if (!name.equals(JarFile.MANIFEST_NAME)) {
      return SIGNATURE.matcher(name).matches() ? Optional.empty() : Optional.of(bytes);
    }
    var manifest = new Manifest(new ByteArrayInputStream(bytes));
    manifest.getEntries().clear();
    var out = new ByteArrayOutputStream();
    manifest.write(out);
    return Optional.of(out.toByteArray());
  }

  /// @param dated gives its time, so that each build makes the same bytes
  private static void write(ZipOutputStream out, String name, ZipEntry dated, byte[] bytes)
      throws IOException {
    var entry = new ZipEntry(name);
    entry.setTimeLocal(dated.getTimeLocal());
    out.putNextEntry(entry);
    out.write(bytes);
  }

  private static byte[] upgrade(byte[] bytes) {
    var model = FORMAT.parse(bytes);
    if (model.majorVersion() >= VERSION.majorVersion()) {
      return bytes;
    }
    ClassTransform version =
        (builder, part) -> builder.with(part instanceof ClassFileVersion ? VERSION : part);
    return FORMAT.transformClass(
        model, version.andThen(ClassTransform.transformingMethodBodies(CodeTransform.ACCEPT_ALL)));
  }
}
