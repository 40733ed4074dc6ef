package io.concordkv.cli.process;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.print.ShownText;
import io.concordkv.member.text.GoIntegers;
import io.concordkv.node.RestoredRevision;
import io.concordkv.node.shard.OmittedData;
import java.util.List;
import java.util.Map;

/// The flags of `concord snapshot restore` that are no settings of a server.
record RestoreFlags(
    RestoredRevision revision, boolean allowsMissingWrites, boolean skipsHashCheck) {
  static final String COMPACTED = "mark-compacted";
  static final String KEEP = "keep-revision";
  static final String ALLOW_MISSING = "allow-missing-writes";
  static final String SKIP_HASH = "skip-hash-check";
  private static final String BUMP = "bump-revision";

  /// Removes these flags from `flags`.
  ///
  /// @param isFile whether the snapshot is a file in the format of etcd
  static RestoreFlags take(Map<String, String> flags, boolean isFile) {
    var bump = flags.remove(BUMP);
    boolean namesCompaction = flags.containsKey(COMPACTED);
    boolean compacts = takeSwitch(flags, COMPACTED);
    boolean keeps = takeSwitch(flags, KEEP);
    if (keeps && (bump != null || compacts)) {
      throw bad("--%s excludes --%s and --%s".formatted(KEEP, BUMP, COMPACTED));
    } else if (!keeps && namesCompaction && !compacts) {
      throw bad("a raised revision is always compacted: use --" + KEEP + " to keep the history");
    }
    var raised =
        bump == null ? RestoredRevision.RAISED : RestoredRevision.bumpedBy(revisions(bump));
    return new RestoreFlags(
        keeps ? RestoredRevision.KEPT : raised,
        takeSwitch(flags, ALLOW_MISSING),
        isFile && takeSwitch(flags, SKIP_HASH));
  }

  private static boolean takeSwitch(Map<String, String> flags, String name) {
    var value = flags.remove(name);
    return value != null && ServerSettings.isOn("--" + name, value);
  }

  private static long revisions(String text) {
    long bump;
    try {
      bump = GoIntegers.parse(text);
    } catch (NumberFormatException e) {
      bump = 0;
    }
    if (bump <= 0 || bump > Long.MAX_VALUE / 2) {
      throw bad(
          "--%s (%s) is not a positive number of revisions; --%s keeps the revision"
              .formatted(BUMP, text, KEEP));
    }
    return bump;
  }

  /// Fails if the snapshot has intents, unless the flags accept their loss.
  void confirmIntents(OmittedData omitted) {
    new OmittedData(List.of(), omitted.transactions(), List.of()).warnings().forEach(this::confirm);
  }

  /// Fails unless the flags accept missing writes, which `loss` describes.
  void confirm(String loss) {
    if (!allowsMissingWrites) {
      throw bad(ShownText.of(loss) + ". To restore it anyway, add --" + ALLOW_MISSING);
    }
  }

  private static CommandFailure bad(String why) {
    return new CommandFailure(ExitCode.BAD_ARGUMENTS, why);
  }
}
