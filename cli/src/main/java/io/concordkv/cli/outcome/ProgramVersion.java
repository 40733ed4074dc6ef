package io.concordkv.cli.outcome;

import io.concordkv.edge.wire.ProgramBuild;
import picocli.CommandLine.IVersionProvider;

/// The version of the supported API and the version of this program.
public final class ProgramVersion implements IVersionProvider {
  /// The etcd API version, which clients compare.
  public static final String API = ProgramBuild.ETCD_API;

  /// The version of this program, which the build writes.
  public static String own() {
    return ProgramBuild.VERSION;
  }

  @Override
  public String[] getVersion() {
    return new String[] {
      "concord " + own(), "API version: " + API, "Git commit: " + ProgramBuild.COMMIT
    };
  }
}
