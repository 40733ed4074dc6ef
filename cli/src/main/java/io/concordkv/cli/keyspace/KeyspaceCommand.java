package io.concordkv.cli.keyspace;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.KeyspaceClient;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.KeyspaceSettings;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Creates and drops keyspaces.
@Command(
    name = "keyspace",
    description = "Manage keyspaces: independent stores in one cluster",
    footer = {"", "concord --keyspace=NAME get KEY   runs a command in a keyspace"},
    subcommands = {
      KeyspaceCommand.Create.class,
      KeyspaceCommand.ListAll.class,
      KeyspaceCommand.Describe.class,
      KeyspaceCommand.Alter.class,
      KeyspaceCommand.Compact.class,
      KeyspaceCommand.Drop.class
    })
public final class KeyspaceCommand {
  /// The default keyspace serves these calls, whatever the endpoints and `--keyspace` select.
  static final String DEFAULT = "default";

  abstract static class OfKeyspaces extends ClientCommand {
    KeyspaceClient keyspaces() {
      return ofDefault().keyspaces();
    }

    ConcordClient ofDefault() {
      return session().client(options().client(session()).withKeyspace(DEFAULT));
    }

    MemberNames memberNames() {
      return new MemberNames(ofDefault().placement().nodes());
    }

    void warnOfTooFewCopies(Keyspace keyspace) {
      if (keyspace.getCopies() < keyspace.getWantedCopies() && !keyspace.getClosing()) {
        session()
            .err()
            .printf(
                "too few copies: %s has %d of %d; concord node list shows the members that can have one%n",
                keyspace.getName(), keyspace.getCopies(), keyspace.getWantedCopies());
      }
    }

    KeyspacePrinter keyspacePrinter() {
      return new KeyspacePrinter(out(), format(), this::memberNames);
    }
  }

  abstract static class OfOne extends OfKeyspaces {
    @Parameters(arity = "0..*", paramLabel = "NAME")
    private List<String> names = List.of();

    String name() {
      if (names.size() != 1) {
        throw badArguments("the name of one keyspace is needed");
      }
      return names.getFirst();
    }
  }

  abstract static class WithSettings extends OfOne {
    @Option(
        names = "--replicas",
        paramLabel = "N",
        description = "number of replicas; 0: one on each voting member")
    private @Nullable Integer replicas;

    @Option(
        names = "--quota-bytes",
        paramLabel = "BYTES",
        description = {
          "storage quota; 0: the members' --quota-backend-bytes.",
          "Each shard has an equal part of the limit"
        })
    private @Nullable Long quotaBytes;

    @Option(
        names = "--transactions",
        arity = "0..1",
        fallbackValue = "true",
        paramLabel = "true|false",
        description = "permit transactions over several keyspaces or shards")
    private @Nullable Boolean transactions;

    @Mixin final TenantOptions tenant = new TenantOptions();
    @Mixin final SiteOptions sites = new SiteOptions();
    @Mixin final RateLimitOptions rateLimit = new RateLimitOptions();
    @Mixin final RetentionOption retention = new RetentionOption();

    KeyspaceSettings settings() {
      var settings = KeyspaceSettings.newBuilder();
      if (replicas != null) {
        settings.setReplicas(replicas);
      }
      if (quotaBytes != null) {
        settings.setQuotaBytes(quotaBytes);
      }
      if (transactions != null) {
        settings.setTransactions(transactions);
      }
      sites.addTo(settings);
      rateLimit.addTo(settings);
      retention.addTo(settings);
      return settings.build();
    }
  }

  @Command(name = "create", description = "Create an empty keyspace: NAME")
  static final class Create extends WithSettings {
    @Option(
        names = "--shards",
        paramLabel = "N",
        description = {
          "divide the keys over N shards, 1 to 1024; splits add more.",
          "Default: an etcd keyspace, which is one shard with all calls of etcd"
        })
    private @Nullable Integer shards;

    @Option(
        names = "--by",
        paramLabel = "hash|hash:tag|hash:N",
        description = {
          "how keys map to shards: the hash of the key, of its {tag}, or of its first",
          "N path parts. Keys with the same tag or path share a shard, so one etcd transaction can cover them"
        })
    private @Nullable String by;

    private Keyspace create(KeyspaceSettings settings) {
      if (shards == null) {
        if (by != null) {
          throw badArguments("--by needs the number of shards: --shards=N");
        }
        return keyspaces().create(name(), settings);
      }
      var partitioning = HashedKeys.parse(by == null ? "hash" : by);
      if (partitioning == null) {
        throw badArguments("--by must be hash, hash:tag, or hash:N with N from 1 to 127");
      }
      if (shards < 1) {
        throw badArguments("a sharded keyspace has 1 to 1,024 shards");
      }
      return keyspaces().createSharded(name(), settings, shards, partitioning);
    }

    @Override
    public void run() {
      var created =
          tenant.create(
              session(), this::ofDefault, name(), shards != null, () -> create(settings()));
      RetentionOption.check(settings(), created);
      if (format() == OutputFormat.SIMPLE) {
        out().line("Keyspace " + created.getName() + " created");
      } else {
        keyspacePrinter().details(List.of(created));
      }
      warnOfTooFewCopies(created);
      SiteOptions.warn(created, session().err());
    }
  }

  @Command(name = "list", description = "List all keyspaces")
  static final class ListAll extends OfKeyspaces {
    private static final int NEARLY_FULL_PERCENT = 90;

    @Override
    public void run() {
      var all = keyspaces().list();
      keyspacePrinter().list(all);
      all.stream()
          .filter(Keyspace::getLeaderless)
          .forEach(each -> session().err().println("no leader: " + each.getName()));
      all.forEach(this::warnOfTooFewCopies);
      all.forEach(this::warnOfUse);
    }

    private void warnOfUse(Keyspace keyspace) {
      var name = keyspace.getName();
      if (keyspace.getAlarmsCount() > 0) {
        session()
            .err()
            .printf(
                "alarm: %s has %s, with %d bytes in use; after the remedy, run concord --keyspace=%s alarm disarm%n",
                name, KeyspacePrinter.alarms(keyspace), keyspace.getUsedBytes(), name);
      } else if (keyspace.getUsedPercent() >= NEARLY_FULL_PERCENT) {
        session()
            .err()
            .printf("nearly full: %s uses %d%% of its quota%n", name, keyspace.getUsedPercent());
      }
    }
  }

  @Command(
      name = "describe",
      description = "Print the settings, usage, alarms and members of a keyspace: NAME")
  static final class Describe extends OfOne {
    @Override
    public void run() {
      var keyspace = keyspaces().describe(name());
      keyspacePrinter().details(List.of(keyspace));
      warnOfTooFewCopies(keyspace);
    }
  }

  @Command(name = "alter", description = "Change settings of a keyspace: NAME")
  static final class Alter extends WithSettings {
    @Option(
        names = "--members",
        split = ",",
        paramLabel = "MEMBER",
        description = "move the replicas to these members, by name or hexadecimal id")
    private List<String> members = List.of();

    @Override
    public void run() {
      var settings = settings();
      boolean changes = !settings.equals(KeyspaceSettings.getDefaultInstance());
      boolean moves = !members.isEmpty();
      if (changes ? moves : !moves && !tenant.setsRoot()) {
        throw badArguments("give either settings, such as --quota-bytes=..., or --members=...");
      }
      var ids = moves ? members.stream().map(memberNames()::id).toList() : List.<Long>of();
      var password = tenant.rootPassword(session(), name());
      if (password != null) {
        TenantOptions.resetRoot(keyspaces(), name(), password, session().err());
      }
      var altered =
          changes
              ? keyspaces().alter(name(), settings)
              : moves ? keyspaces().place(name(), ids) : keyspaces().describe(name());
      RetentionOption.check(settings, altered);
      if (format() == OutputFormat.SIMPLE) {
        out().line("Keyspace " + altered.getName() + " altered");
      } else {
        keyspacePrinter().details(List.of(altered));
      }
      warnOfTooFewCopies(altered);
      SiteOptions.warn(altered, session().err());
    }
  }

  @Command(name = "compact", description = "Delete the history of a keyspace; its keys stay: NAME")
  static final class Compact extends OfOne {
    @Override
    public void run() {
      var name = name();
      // The keyspace comes first, because its own root cannot log in to the default one.
      try {
        compactCurrentRevision(name);
      } catch (ClientException.Rejected refused) {
        if (refused.errorName().equals("KEYSPACE_IS_SHARDED")) {
          keyspaces().compact(name);
        } else if (!refused.errorName().equals("COMPACTED")) {
          throw refused;
        }
      }
      if (format() == OutputFormat.SIMPLE) {
        out().line("History of " + name + " deleted");
      }
    }

    private void compactCurrentRevision(String name) {
      var kv = session().client(options().client(session()).withKeyspace(name)).kv();
      var anyKey = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(name));
      long revision = kv.range(anyKey.setCountOnly(true).build()).getHeader().getRevision();
      kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
    }
  }

  @Command(name = "drop", description = "Delete a keyspace and all its data: NAME")
  static final class Drop extends OfOne {
    @Option(
        names = "--force",
        description = {
          "delete it even if only it knows the outcome of transactions.",
          "Those that no other keyspace has applied are undone, even acknowledged ones"
        })
    private boolean force;

    @Override
    public void run() {
      var name = name();
      if (force) {
        warn(keyspaces().dropByForce(name));
      } else {
        keyspaces().drop(name);
      }
      if (format() == OutputFormat.SIMPLE) {
        out().line("Keyspace " + name + " dropped");
      }
    }

    private void warn(List<String> unsettled) {
      if (!unsettled.isEmpty()) {
        session()
            .err()
            .println(
                "warning: the other keyspaces undo these transactions, unless one of them has"
                    + " applied its part: "
                    + String.join(", ", unsettled));
      }
    }
  }
}
