package io.concordkv.spring.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.coordination.Elections;
import io.concordkv.client.coordination.Leadership;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.spring.support.KeyNames;
import io.concordkv.spring.support.RepeatedTask;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;
import org.springframework.integration.leader.Candidate;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.event.DefaultLeaderEventPublisher;
import org.springframework.integration.leader.event.LeaderEventPublisher;

/// Lets candidates take part in the elections of their roles, again after each revocation.

public final class ConcordLeaders implements SmartLifecycle {
  private final Elections elections;
  private final String prefix;
  private final Duration timeToLive;
  private final Supplier<Stream<Candidate>> candidates;
  private final LeaderEventPublisher events;
  private final List<GrantedLeadership> terms = new CopyOnWriteArrayList<>();
  private final Map<String, RuntimeException> refusals = new ConcurrentHashMap<>();
  private volatile List<RepeatedTask> campaigns = List.of();

  ConcordLeaders(
      ConcordClient client,
      String prefix,
      Duration timeToLive,
      Supplier<Stream<Candidate>> candidates,
      ApplicationEventPublisher events) {
    this.elections = new Elections(client);
    this.prefix = KeyNames.folder(prefix);
    this.timeToLive = timeToLive;
    this.candidates = candidates;
    this.events = new DefaultLeaderEventPublisher(events);
  }

  /// Whether this instance certainly leads. It becomes false before the lease can expire.
  public boolean isLeader(String role) {
    return terms.stream().anyMatch(term -> term.getRole().equals(role) && term.isLeader());
  }

  /// A condition for a batch, which holds only during the present leadership of this instance. It
  /// is empty unless this instance leads.
  public Optional<Compare> guard(String role) {
    return terms.stream()
        .filter(term -> term.getRole().equals(role) && term.isLeader())
        .findFirst()
        .map(GrantedLeadership::guard);
  }

  /// Returns a [condition for a batch][#guard(String)], from the leadership context of an event or
  /// of `onGranted`.
  public static Compare guard(Context context) {
    if (context instanceof GrantedLeadership term) {
      return term.guard();
    }
    throw new IllegalArgumentException("the context is not that of an election in ConcordKV");
  }

  @Override
  public void start() {
    if (!isRunning()) {
      campaigns =
          candidates.get().map(each -> new RepeatedTask(taskName(each), () -> lead(each))).toList();
    }
  }

  private void lead(Candidate candidate) throws InterruptedException {
    var name = prefix + KeyNames.escape(candidate.getRole());
    var won = campaign(candidate, name);
    var term = new GrantedLeadership(candidate, won, events);
    terms.add(term);
    try {
      term.run();
    } finally {
      terms.remove(term);
    }
  }

  private Leadership campaign(Candidate candidate, String name) throws InterruptedException {
    var task = taskName(candidate);
    try {
      // A campaign can wait for ever, so only this read shows that an earlier refusal has ended.
      var _ = elections.leader(name);
      refusals.remove(task);
      return elections.campaign(name, ByteString.copyFromUtf8(candidate.getId()), timeToLive);
    } catch (ClientException.Rejected | IllegalArgumentException refusal) {
      refusals.put(task, refusal);
      throw refusal;
    }
  }

  private static String taskName(Candidate candidate) {
    return "election of " + candidate.getRole();
  }

  Map<String, RuntimeException> refusals() {
    return Map.copyOf(refusals);
  }

  @Override
  public void stop() {
    campaigns.forEach(RepeatedTask::close);
    campaigns = List.of();
    refusals.clear();
  }

  @Override
  public boolean isRunning() {
    return !campaigns.isEmpty();
  }
}
