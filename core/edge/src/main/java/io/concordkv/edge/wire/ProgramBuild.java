package io.concordkv.edge.wire;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/// The version and the Git commit of this program, which the build records.
public final class ProgramBuild {
  /// The version of the etcd API, which clients compare.
  public static final String ETCD_API = "3.7.1";

  public static final String VERSION =
      Objects.requireNonNullElse(
          ProgramBuild.class.getPackage().getImplementationVersion(), "development");

  /// Twelve hexadecimal digits, with `-dirty` if tracked files had uncommitted changes. It is
  /// `unknown` for a build without Git or without `make`.
  public static final String COMMIT = readCommit();

  private ProgramBuild() {}

  /// The file is in the jar of the command line, so that a new commit rebuilds no other module.
  private static String readCommit() {
    try (var file = ProgramBuild.class.getResourceAsStream("/META-INF/concordkv/commit")) {
      return file == null
          ? "unknown"
          : new String(file.readAllBytes(), StandardCharsets.UTF_8).strip();
    } catch (IOException e) {
      return "unknown";
    }
  }
}
