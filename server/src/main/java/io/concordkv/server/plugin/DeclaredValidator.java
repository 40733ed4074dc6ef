package io.concordkv.server.plugin;

import com.google.protobuf.ByteString;
import io.concordkv.base.ConcordException;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.plugin.PluginSettings;
import io.concordkv.plugin.WriteValidator;
import io.concordkv.plugin.WriteValidatorFactory;
import io.concordkv.plugin.host.LoadedPlugin;
import io.concordkv.plugin.host.PluginDirectory;
import io.concordkv.plugin.threads.PluginThreads;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.InvalidValue;
import io.concordkv.proto.v1.ValidatorDefinition;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;

/// One validator of a keyspace on this member. Its first check loads the plugin, and the next one
/// tries again after a failure. Any thread may call it; no method blocks.
final class DeclaredValidator {
  /// Includes the wait for a thread, and the start of the plugin.
  private static final Duration LIMIT = Duration.ofSeconds(4);

  /// A creation may wait longer for a plugin that this process has not used yet.
  private static final Duration START_LIMIT = Duration.ofSeconds(30);

  private static final ByteString SINKS = ByteString.copyFromUtf8("/concord/sinks/");
  private static final ByteString MIGRATION = ByteString.copyFromUtf8("concordkv/migration");
  private static final Pattern SINK_KEY =
      Pattern.compile("[^/]+/[^/]+/(position|leader/[0-9a-f]{1,16})");

  private final ValidatorDefinition definition;
  private final PluginDirectory plugins;
  private final PluginThreads threads;
  private final MemoryAccount work;
  private final String keyspace;
  private final ReadyValidators ready;

  private volatile boolean closed;

  DeclaredValidator(
      ValidatorDefinition definition,
      String keyspace,
      PluginDirectory plugins,
      PluginThreads threads,
      MemoryBudget budget,
      ReadyValidators ready) {
    this.definition = definition;
    this.plugins = plugins;
    this.threads = threads;
    work = budget.account(MemoryUse.REQUESTS, keyspace);
    this.keyspace = keyspace;
    this.ready = ready;
  }

  ValidatorDefinition definition() {
    return definition;
  }

  boolean covers(ByteString key) {
    return key.startsWith(definition.getPrefix()) && !isOfCommand(key);
  }

  /// The elections and positions of `concord sink` and `concord migrate` are no values of an
  /// application.
  private static boolean isOfCommand(ByteString key) {
    return key.equals(MIGRATION)
        || (key.startsWith(SINKS)
            && SINK_KEY.matcher(key.substring(SINKS.size()).toStringUtf8()).matches());
  }

  /// Fails if the plugin is unusable or refuses the settings for a new validator.
  CompletableFuture<?> start() {
    return threads.call(
        START_LIMIT,
        Executors.callable(() -> {
          var plugin = plugins.open(definition.getPlugin());
          validator(plugin).close();
          var factory = plugin.factory(WriteValidatorFactory.class);
          var settings = settings();
          try (var checking = work.open()) {
            reserve(work, checking, plugin.call(() -> factory.memoryBytes(settings)));
            var _ =
                plugin.call(() -> {
                  factory.checkNew(settings);
                  return true;
                });
          }
        }));
  }

  private PluginSettings settings() {
    var values = new TreeMap<String, String>();
    definition.getSettingsList().forEach(each -> values.put(each.getSetting(), each.getValue()));
    return new PluginSettings(values);
  }

  /// Returns the invalid ones among the pairs below the prefix, at most `limit`.
  CompletableFuture<List<InvalidValue>> check(List<KeyValue> pairs, int limit) {
    return threads.call(
        LIMIT,
        () -> {
          var plugin = plugins.open(definition.getPlugin());
          try (var started = validator(plugin)) {
            var invalid = new ArrayList<InvalidValue>();
            for (var pair : pairs) {
              if (Thread.interrupted()) {
                throw new InterruptedException();
              }
              if (invalid.size() < limit && covers(pair.getKey())) {
                check(plugin, started.validator, pair)
                    .ifPresent(reason ->
                        invalid.add(
                            InvalidValue.newBuilder()
                                .setKey(pair.getKey())
                                .setReason(PluginText.line(reason))
                                .build()));
              }
            }
            return invalid;
          }
        });
  }

  private Optional<String> check(LoadedPlugin plugin, WriteValidator started, KeyValue pair) {
    try (var memory = work.open()) {
      reserve(work, memory, pair.getSerializedSize());
      var value = pair.getValue().toByteArray();
      reserve(work, memory, plugin.call(() -> started.memoryBytes(value)));
      return plugin.call(
          () -> Objects.requireNonNull(started.validate(pair.getKey().toByteArray(), value)));
    }
  }

  private synchronized ReadyValidators.Started validator(LoadedPlugin plugin) {
    var kept = ready.use(this);
    if (kept != null) {
      return kept;
    }
    var settings = settings();
    var factory = plugin.factory(WriteValidatorFactory.class);
    try (var starting = work.open()) {
      reserve(work, starting, plugin.call(() -> factory.memoryBytes(settings)));
      var created = plugin.call(() -> Objects.requireNonNull(factory.create(settings)));
      long bytes = Math.max(0, plugin.call(created::retainedBytes));
      starting.close();
      var started =
          ready.add(
              this,
              keyspace,
              created,
              bytes,
              () -> {
                var _ =
                    threads.call(START_LIMIT, Executors.callable(() -> plugin.run(created::close)));
              });
      if (closed) {
        ready.remove(this);
      }
      return started;
    }
  }

  private static void reserve(MemoryAccount account, MemoryReservation memory, long bytes) {
    if (bytes > 0 && !memory.tryAdd(bytes)) {
      throw account.refusal(bytes);
    }
  }

  /// The status of a call whose check has no result. Clients rely on its begin.
  Status statusOf(Throwable failure) {
    return failure instanceof ConcordException refused
        ? ErrorStatuses.of(refused)
        : Status.UNAVAILABLE.withDescription(
            "concordkv: validator %s failed, so nothing was written: %s"
                .formatted(definition.getName(), PluginText.line(failure.getMessage())));
  }

  void close() {
    closed = true;
    ready.remove(this);
  }
}
