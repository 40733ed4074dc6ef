import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassFileVersion;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeTransform;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Collections;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/// Converts the old classes of a jar to the format of Java 8, with the same instructions. The
/// start-up cache of JDK 25 leaves out classes without stack maps, such as those of picocli.
///
/// The argument is the jar, which must be on the class path, too. A converted jar stays as it is.
final class UpgradeClassFiles {
  private static final String NOTICE = "META-INF/MODIFIED.txt";
  private static final String NOTICE_TEXT =
      "The build of ConcordKV has converted these class files to the format of Java 8.\n";
  private static final ClassFileVersion VERSION = ClassFileVersion.of(ClassFile.JAVA_8_VERSION, 0);
  private static final ClassFile FORMAT =
      ClassFile.of(ClassFile.StackMapsOption.GENERATE_STACK_MAPS);

  private UpgradeClassFiles() {}

  public static void main(String[] arguments) throws IOException {
    var jar = Path.of(arguments[0]);
    var converted = Path.of(jar + ".new");
    try (var in = new ZipFile(jar.toFile())) {
      if (in.getEntry(NOTICE) != null) {
        return;
      }
      try (var out = new ZipOutputStream(Files.newOutputStream(converted))) {
        var entries = Collections.list(in.entries());
        for (var entry : entries) {
          var bytes = in.getInputStream(entry).readAllBytes();
          var name = entry.getName();
          write(out, name, entry, name.endsWith(".class") ? upgrade(bytes) : bytes);
        }
        write(out, NOTICE, entries.getFirst(), NOTICE_TEXT.getBytes(StandardCharsets.UTF_8));
      }
    }
    Files.move(converted, jar, StandardCopyOption.ATOMIC_MOVE);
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
