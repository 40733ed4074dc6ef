package io.concordkv.cli.process;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.real.RealEnv;
import io.concordkv.cli.help.CommandExamples;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.member.config.CommandWords;
import io.concordkv.member.config.ConfigException;
import io.concordkv.member.process.ForcedCluster;
import io.concordkv.member.restoration.OmissionWarnings;
import io.concordkv.member.restoration.OnLoop;
import io.concordkv.node.UnsafeRecovery;
import io.concordkv.node.UnsafeRecovery.Done;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.ShardMap;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// The command `concord recover --unsafe`: after a permanent loss of the quorum, makes the member
/// with the given data directory the only member.
public final class RecoverCommand {
  private static final String UNSAFE = "unsafe";
  private static final String DATA_DIR = "data-dir";
  private static final String CLUSTER_ID = "cluster-id";
  private static final String SHARD = "shard";
  private static final List<String> FLAGS = List.of(UNSAFE, DATA_DIR, CLUSTER_ID, SHARD);
  private static final int HEX_DIGITS = 16;

  private static final String USAGE =
      """
      Usage: concord recover --unsafe --data-dir DIR --cluster-id HEX [--shard ID,...]

      For a cluster that has permanently lost its quorum. The member whose data lies in DIR, which must
      not run, becomes the only member; all others are removed permanently.

      THIS CAN LOSE ACKNOWLEDGED WRITES: those that only the lost members had. Choose the member with
      the highest raft index that is left. Make sure that no other member runs or will run again, and
      copy DIR first. Start it afterwards as before, and add new members.

      A backup may have newer writes than DIR, so compare them first. docs/operate/recovery.md has
      all steps.

      Keyspaces continue with the replicas in DIR. A transaction over several of them may have lost a
      part of its writes. Keyspaces without a replica in DIR are lost: drop them.

      With --shard, the cluster keeps its members, and only these shards of keyspaces continue with
      their replicas in DIR. Use it if they alone have lost their quorum; concord shard list prints the
      ids. Their lost members must never run again: remove them afterwards.

      HEX is the id of the cluster. The log of a server has it (cluster=HEX) as soon as there is a
      leader. The decimal form in the output of concord member list --consistency=s -w fields is
      accepted, too. With another id nothing is changed, and the message names the right one.

      Who did this and when is written into the log.
      """;

  private RecoverCommand() {}

  public static int run(List<String> arguments) {
    if (arguments.contains("--help") || arguments.contains("-h") || arguments.isEmpty()) {
      System.out.print(USAGE + CommandExamples.section("concord recover"));
      return arguments.isEmpty() ? ExitCode.BAD_ARGUMENTS.number() : ExitCode.OK.number();
    }
    try {
      var flags = flags(arguments);
      var directory = Path.of(value(flags, DATA_DIR));
      long cluster = cluster(value(flags, CLUSTER_ID));
      var shards = flags.containsKey(SHARD) ? shards(value(flags, SHARD)) : List.<Long>of();
      if (!flags.getOrDefault(UNSAFE, "false").equals("true")) {
        throw bad("this can lose acknowledged writes; add --unsafe to confirm");
      }
      if (!Files.isDirectory(directory)) {
        throw bad(DirectoryProblem.missing(directory));
      }
      System.err.println(
          "WARNING: unsafe recovery of "
              + directory
              + ". Writes that only the lost members had are lost.");
      if (shards.isEmpty()) {
        reportCluster(ForcedCluster.recover(directory, cluster), directory);
      } else {
        reportShards(recover(directory, cluster, shards));
        System.err.println(
            "WARNING: the lost members of these shards may never run again. Start this member, check"
                + " its data, and remove them from the cluster.");
      }
      return ExitCode.OK.number();
    } catch (CommandFailure e) {
      System.err.println("Error: " + e.getMessage());
      System.err.println("Run 'concord recover --help' for an explanation.");
      return e.exit().number();
    } catch (ConcordException | CorruptionError | FileException e) {
      System.err.println("Error: " + e.getMessage());
      return ExitCode.ERROR.number();
    }
  }

  private static void reportCluster(Done done, Path directory) {
    System.out.println(
        "Member %x is now the only member of cluster %x (log entry %d)."
            .formatted(done.member(), done.cluster(), done.index()));
    reportShards(done);
    ForcedCluster.lostKeyspaces(done)
        .ifPresent(warning -> System.err.println("WARNING: " + warning));
    OmissionWarnings.keep(
        ForcedCluster.lostKeyspaces(done).stream().toList(), RealEnv.filesUnder(directory));
    System.err.println(
        "WARNING: no other member of this cluster may ever run again. Start this one, check its"
            + " data, and add new members.");
  }

  private static void reportShards(Done done) {
    if (!done.shards().isEmpty()) {
      System.out.println(
          "Member %x now has the only replica of these shards: %s"
              .formatted(done.member(), listed(done.shards())));
      System.err.println(
          "WARNING: a transaction over several shards may have lost a part of its writes.");
    }
    if (!done.unusable().isEmpty()) {
      System.err.println(
          "WARNING: the replicas of these shards are incomplete or damaged, so they stay without a"
              + " leader: "
              + listed(done.unusable()));
    }
  }

  private static String listed(List<Long> shards) {
    return shards.stream().map(Long::toUnsignedString).collect(Collectors.joining(", "));
  }

  private static Done recover(Path directory, long cluster, List<Long> shards) {
    var by = System.getProperty("user.name");
    return OnLoop.await(
        directory,
        "recover",
        (env, then) -> UnsafeRecovery.shards(env, NodeConfig.DEFAULT, cluster, shards, by, then));
  }

  private static Map<String, String> flags(List<String> arguments) {
    CommandWords words;
    try {
      words = CommandWords.of(arguments, UNSAFE::equals);
    } catch (ConfigException e) {
      throw bad(String.valueOf(e.getMessage()));
    }
    if (!words.operands().isEmpty()) {
      throw bad("unexpected argument \"" + words.operands().getFirst() + "\"");
    }
    if (arguments.stream().filter(word -> word.matches("--?shard(=.*)?")).count() > 1) {
      throw bad("--shard is repeated; list all ids in one flag, as in --shard=7,8");
    }
    for (var flag : words.flags().keySet()) {
      if (!FLAGS.contains(flag)) {
        throw bad("unknown flag --" + flag);
      }
    }
    return words.flags();
  }

  private static String value(Map<String, String> flags, String flag) {
    var value = flags.getOrDefault(flag, "");
    if (value.isEmpty()) {
      throw bad("--" + flag + " is missing");
    }
    return value;
  }

  private static List<Long> shards(String text) {
    var shards = new ArrayList<Long>();
    for (var word : text.split("[,;\\s]+", -1)) {
      if (word.matches("[0-9]{1,18}")) {
        shards.add(Long.parseLong(word));
      } else if (!word.isEmpty()) {
        throw bad("--shard: \"" + word + "\" is not a shard id; concord shard list prints the ids");
      }
    }
    if (shards.isEmpty()) {
      throw bad("--shard has no id; concord shard list prints the ids");
    }
    if (shards.contains(ShardMap.DEFAULT_SHARD)) {
      throw bad("shard 1 has the members of the cluster: recover it without --shard");
    }
    return shards;
  }

  /// Parses a cluster id. Hex ids have at most 16 digits, and nearly all decimal ids have more.
  private static long cluster(String text) {
    try {
      return text.length() > HEX_DIGITS && !text.startsWith("0x")
          ? Long.parseUnsignedLong(text)
          : Long.parseUnsignedLong(text.replaceFirst("^0x", ""), 16);
    } catch (NumberFormatException e) {
      throw bad("--cluster-id=" + text + " is not a number in hex");
    }
  }

  private static CommandFailure bad(String why) {
    return new CommandFailure(ExitCode.BAD_ARGUMENTS, why);
  }
}
