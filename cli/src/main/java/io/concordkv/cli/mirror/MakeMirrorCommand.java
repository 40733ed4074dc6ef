package io.concordkv.cli.mirror;

import com.google.protobuf.ByteString;
import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.command.EncodedRange;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.source.SameStore;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.history.HistoryGuard;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.member.text.ByteText;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.tls.TlsSettings;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Copies keys to another cluster, and then each change.
@Command(
    name = "make-mirror",
    description = "Copy all keys to another cluster, and then each change, until Ctrl-C")
public final class MakeMirrorCommand extends ClientCommand {
  private static final Duration REPORT = Duration.ofSeconds(30);

  @Parameters(arity = "0..*", paramLabel = "host:port")
  private List<String> arguments = List.of();

  @Option(names = "--prefix", paramLabel = "prefix", description = "copy only these keys")
  private String prefix = "";

  @Option(
      names = "--rev",
      paramLabel = "revision",
      description = "copy only the changes from this revision on")
  private long revision;

  @Option(
      names = "--max-txn-ops",
      paramLabel = "n",
      description = "maximum number of keys in a transaction (default: 128)")
  private int maxOperations = 128;

  @Option(
      names = "--dest-prefix",
      paramLabel = "prefix",
      description = "replace the prefix of the keys by this one")
  private String newPrefix = "";

  @Option(names = "--no-dest-prefix", description = "remove the prefix from the keys")
  private boolean removePrefix;

  @Option(
      names = "--dest-keyspace",
      paramLabel = "name",
      description = "keyspace at the destination; required if the source's keyspace is named")
  private String newKeyspace = "";

  @Option(
      names = "--dest-user",
      paramLabel = "name[:password]",
      description = "user at the destination; asks for the password if none is given")
  private String user = "";

  @Option(names = "--dest-password", paramLabel = "password", description = "password of that user")
  private String password = "";

  @Option(
      names = "--dest-cacert",
      paramLabel = "file",
      description = "PEM file with the CA certificates of the destination")
  private String authorities = "";

  @Option(
      names = "--dest-cert",
      paramLabel = "file",
      description = "PEM file with the client certificate for the destination")
  private String certificate = "";

  @Option(names = "--dest-key", paramLabel = "file", description = "PEM file with its private key")
  private String key = "";

  @Option(
      names = "--dest-insecure-transport",
      arity = "0..1",
      fallbackValue = "true",
      description = "false: a destination without a scheme uses TLS, as with --dest-cacert")
  private boolean insecure = true;

  private final HistoryGuard source = new HistoryGuard();
  private final HistoryGuard destination = new HistoryGuard();

  @Override
  public void run() throws InterruptedException {
    if (arguments.size() != 1) {
      throw badArguments("make-mirror takes one destination argument");
    }
    if (removePrefix && !newPrefix.isEmpty()) {
      throw badArguments(
          "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
    }
    if (maxOperations < 1) {
      throw badArguments("--max-txn-ops must be at least 1");
    }
    var given = options().client(session());
    if (newKeyspace.isEmpty() && !given.keyspace().isEmpty()) {
      throw badArguments(
          "the source is the keyspace %s. Name that of the destination with --dest-keyspace; for an etcd, it is default"
              .formatted(given.keyspace()));
    }
    var credentials =
        GlobalOptions.credentials(
            user,
            password,
            name -> session().password("destination " + name, "Destination Password: "));
    var options =
        (newKeyspace.isEmpty() ? given : given.withKeyspace(newKeyspace))
            .withEndpoints(GlobalOptions.endpoints(arguments.getFirst()))
            .withCredentials(credentials)
            .withTls(tls());
    var from = ByteText.encode(prefix);
    var to = removePrefix || !newPrefix.isEmpty() ? ByteText.encode(newPrefix) : from;
    source.reset();
    destination.reset();
    try (var reader = source.open(given);
        var writer = destination.open(options)) {
      // A wrong address or certificate is reported at once. Later failures are retried.
      long id = writer.cluster().members(false).getHeader().getClusterId();
      if ((from.startsWith(to) || to.startsWith(from))
          && id == reader.cluster().members(false).getHeader().getClusterId()
          && SameStore.sharesLeases(SameStore.of(reader), SameStore.of(writer))) {
        throw badArguments(
            "the copy would overwrite its own source. Choose another destination, --dest-keyspace or --dest-prefix");
      }
      mirror(reader, from, new MirrorTarget(writer, from, to, maxOperations));
    } catch (ClientException.Compacted e) {
      throw new CommandFailure(
          ExitCode.ERROR,
          e.getMessage() + ": the changes from this revision on are gone; start without --rev");
    }
  }

  /// Returns null if no option asks for TLS. A destination with `https://` uses it in any case.
  private @Nullable TlsSettings tls() {
    return insecure && (authorities + certificate + key).isEmpty()
        ? null
        : TlsSettings.DEFAULT.withAuthorities(authorities).withCertificate(certificate, key);
  }

  private void mirror(ConcordClient reader, ByteString from, MirrorTarget target)
      throws InterruptedException {
    var keys = EncodedRange.of(List.of(prefix), true, false, "");
    var request =
        WatchCreateRequest.newBuilder()
            .setKey(from.isEmpty() ? keys.key() : from)
            .setRangeEnd(keys.end())
            .setStartRevision(revision)
            .build();
    try (var watcher =
        revision > 0
            ? reader.watch().open(request)
            : reader.watch().after(copy(reader, keys, target))) {
      long reportedNanos = System.nanoTime();
      while (true) {
        var message = watcher.poll(Duration.ofSeconds(1));
        requireSameHistories(reader, keys, target);
        if (message != null) {
          apply(message.getEventsList(), target);
        }
        if (System.nanoTime() - reportedNanos >= REPORT.toNanos()) {
          reportedNanos = System.nanoTime();
          out().line(Long.toString(target.written())).flush();
        }
      }
    }
  }

  private void requireSameHistories(ConcordClient reader, EncodedRange keys, MirrorTarget target) {
    if (source.changed(() -> reader.kv().get(keys.key())) || destination.changed(target::probe)) {
      throw new CommandFailure(
          ExitCode.ERROR,
          "the %s has another history, as after a restore or a failover, so the clusters may differ: delete the copied keys, and start without --rev"
              .formatted(source.changed() ? "source" : "destination"));
    }
  }

  /// Copies the present pairs and returns their scan.
  private KeyScan copy(ConcordClient reader, EncodedRange keys, MirrorTarget target)
      throws InterruptedException {
    var pairs = reader.kv().scan(keys.key(), keys.end());
    long count = 0;
    for (var pair : pairs) {
      if (count++ % KeyScan.PAGE == 0 || source.changed()) {
        target.flush();
        requireSameHistories(reader, keys, target);
      }
      target.put(pair);
    }
    target.flush();
    return pairs;
  }

  /// Writes each revision in transactions of its own: a transaction cannot write a key twice.
  private static void apply(List<Event> events, MirrorTarget target) throws InterruptedException {
    long last = 0;
    for (var event : events) {
      if (event.getKv().getModRevision() != last) {
        target.flush();
        last = event.getKv().getModRevision();
      }
      if (event.getType() == Event.EventType.DELETE) {
        target.delete(event.getKv().getKey());
      } else {
        target.put(event.getKv());
      }
    }
    target.flush();
  }
}
