package io.concordkv.sim.model;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.ForgetResults;
import io.concordkv.raft.Configuration;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.Entry;
import io.concordkv.txn.TransactionId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The replay of the committed log through the [ApiModel], entry by entry as the log grows.
public final class ModelReplay {
  private final LongSupplier nanos;
  private final ApiModel model = new ApiModel();
  private final TransactionModel transactions = new TransactionModel(model);
  private final ResultModel results = new ResultModel();
  private final List<ReplayStep> steps = new ArrayList<>();
  private final List<Long> indexOfRevision = new ArrayList<>();
  private final List<Consumer<ReplayStep>> observers = new ArrayList<>();
  private AuthState auth = AuthState.FIRST;
  private Set<Alarm> alarms = Set.of();
  private @Nullable Configuration configuration;
  private SortedMap<Long, Command.Publish> published =
      Collections.unmodifiableSortedMap(new TreeMap<>());

  /// @param nanos the simulation time in nanoseconds
  public ModelReplay(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /// The model after the last entry. It also responds for every earlier revision.
  public ApiModel model() {
    return model;
  }

  /// Calls `observer` with every entry that is added later.
  public void observe(Consumer<ReplayStep> observer) {
    observers.add(observer);
  }

  /// The users, roles and permissions after the last entry.
  public AuthState auth() {
    return auth;
  }

  /// The number of entries.
  public long size() {
    return steps.size();
  }

  /// The entry at `index`, from 1 to [#size()].
  public ReplayStep step(long index) {
    return steps.get((int) index - 1);
  }

  /// The entry that created `revision`, from 2 to the newest revision.
  public ReplayStep stepOfRevision(long revision) {
    return step(indexOfRevision.get((int) revision - 2));
  }

  /// Adds the next entry of the log, once it is committed.
  public void add(Entry entry) {
    long before = model.revision();
    var envelope = said(entry);
    Outcome outcome = null;
    ErrorCode authRefusal = null;
    if (envelope != null && envelope.command() instanceof Command.Change(var mutation)) {
      var key = envelope.key();
      var refusal = key == null ? null : results.refusal(key);
      refusal = refusal == null ? refusal(envelope.by(), mutation) : refusal;
      if (refusal == null && transactions.holder(mutation) != null) {
        refusal = ErrorCode.LOCK_TIMEOUT;
      }
      outcome = refusal == null ? model.apply(mutation) : new Outcome.Rejected(refusal);
      if (key != null && outcome instanceof Outcome.Done) {
        results.add(key, entry.index());
      }
    } else if (envelope != null && envelope.command() instanceof ForgetResults forget) {
      results.forget(forget);
    } else if (envelope != null && envelope.command() instanceof Command.TransactionStep step) {
      var part = part(step);
      var refusal = part == null ? null : refusal(envelope.by(), part);
      var _ = transactions.apply(step, entry.index(), refusal);
    } else if (envelope != null && envelope.command() instanceof Command.Auth(var change)) {
      var changed = AuthRules.apply(auth, change, envelope.by());
      auth = changed.state();
      authRefusal = changed.refusal();
    } else if (envelope != null
        && envelope.command() instanceof Command.SetAlarm(var active, var alarm)) {
      alarms = alarms(active, alarm);
    }
    if (entry.kind() == Entry.Kind.CONFIGURATION) {
      var next = entry.configuration();
      configuration = next;
      var stay = new TreeMap<>(published);
      stay.keySet().retainAll(next.members());
      published = Collections.unmodifiableSortedMap(stay);
      if (envelope != null && envelope.command() instanceof Command.Publish publish) {
        published(publish);
      }
    }
    if (model.revision() != before) {
      indexOfRevision.add(entry.index());
    }
    var step =
        new ReplayStep(
            entry.index(),
            entry.term(),
            nanos.getAsLong(),
            envelope,
            outcome,
            model.revision(),
            model.compactRevision(),
            model.leases(),
            configuration,
            published,
            auth,
            authRefusal,
            alarms,
            transactions.intents(),
            transactions.records());
    steps.add(step);
    observers.forEach(observer -> observer.accept(step));
  }

  /// The writes that a transaction has prepared, with the sums of its adds.
  public List<Operation> prepared(TransactionId transaction) {
    return transactions.prepared(transaction);
  }

  /// The reason why `by` may not change the keyspace now, or null. Permissions count before alarms.
  private @Nullable ErrorCode refusal(Principal by, Mutation mutation) {
    var refused =
        auth.enabled()
            ? auth.refusal(by, mutation, lease -> model.leaseKeys(lease, model.revision()))
            : null;
    if (refused != null) {
      return refused;
    }
    if (alarms.stream().anyMatch(alarm -> alarm.type() == Alarm.CORRUPT)) {
      return ErrorCode.CORRUPT;
    }
    boolean full = alarms.stream().anyMatch(alarm -> alarm.type() == Alarm.NO_SPACE);
    return full && addsData(mutation) ? ErrorCode.NO_SPACE : null;
  }

  private static Operation.@Nullable GuardedCommit part(Command.TransactionStep step) {
    return switch (step) {
      case Command.Prepare prepare -> prepare.part();
      case Command.Decide decide -> decide.part();
      case Command.Resolve _, Command.Forget _ -> null;
    };
  }

  private static boolean addsData(Mutation mutation) {
    return switch (mutation) {
      case Operation.Put _, Mutation.GrantLease _ -> true;
      case Operation.GuardedCommit commit ->
          Stream.concat(commit.success().stream(), commit.failure().stream())
              .anyMatch(each -> each instanceof Mutation inner && addsData(inner));
      case Operation.DeleteRange _, Mutation.Compact _, Mutation.RevokeLease _ -> false;
    };
  }

  private Set<Alarm> alarms(boolean active, Alarm alarm) {
    var next = new HashSet<>(alarms);
    if (active) {
      next.add(alarm);
    } else {
      next.remove(alarm);
    }
    return Set.copyOf(next);
  }

  private static @Nullable CommandEnvelope said(Entry entry) {
    var encoded =
        switch (entry.kind()) {
          case NO_OP -> Bytes.EMPTY;
          case COMMAND -> entry.payload();
          case CONFIGURATION -> ConfigurationEntry.decode(entry.payload()).context();
        };
    return encoded.isEmpty() ? null : EnvelopeCodec.decode(encoded);
  }

  /// Stores the published data of a member. Data of non-members is ignored.
  private void published(Command.Publish publish) {
    if (configuration == null || configuration.members().contains(publish.member())) {
      var more = new TreeMap<>(published);
      more.put(publish.member(), publish);
      published = Collections.unmodifiableSortedMap(more);
    }
  }
}
