package io.concordkv.sim.workload;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One write with an idempotency key, on a path that loses, delays and copies its requests, and
/// loses their responses. Its client resends it until it has a response.
public final class ResentWrite {
  /// All responses to the copies of a write are equal.
  public static final String SAME = "keyed.same-result";

  /// A member never tells a waiting client that it cannot know the outcome.
  public static final String KNOWN = "keyed.known";

  private static final int PATIENCE_MILLIS = 1500;
  private static final int MAX_COPY_DELAY_MILLIS = 20_000;

  private final Client client;
  private final Bytes key;
  private final Mutation write;
  private final Consumer<@Nullable Answer<Result>> applied;
  private final long startNanos;
  private @Nullable Result first;
  private int attempt;
  private boolean ended;

  /// Sends one write after the other.
  public static final class Client {
    private final Simulation simulation;
    private final SplittableRandom chance;
    private final Supplier<@Nullable HostedShard> replicas;
    private final boolean usersChange;
    private final String slot;
    private long sequence;

    /// @param replicas returns any replica of the shard, or null
    /// @param usersChange whether authentication is turned on and off. A key belongs to its user,
    ///   so a chosen one would then apply again, and a generated one loses its response
    public Client(
        Simulation simulation,
        SplittableRandom chance,
        Supplier<@Nullable HostedShard> replicas,
        boolean usersChange) {
      this.usersChange = usersChange;
      this.simulation = simulation;
      this.chance = chance;
      this.replicas = replicas;
      slot = "%016x%016x".formatted(chance.nextLong(), chance.nextLong());
    }

    /// @param applied gets the response, or null if a member can only tell that it was applied
    public void write(Mutation write, Consumer<@Nullable Answer<Result>> applied) {
      var prefix = chance.nextInt(4) == 0 && !usersChange ? "chosen." : "concord.";
      new ResentWrite(this, Bytes.of(prefix + slot + "." + ++sequence), write, applied).send();
    }

    private void within(int millis, Runnable task) {
      simulation.world().after(Duration.ofMillis(1 + chance.nextInt(millis)), task);
    }
  }

  private ResentWrite(
      Client client, Bytes key, Mutation write, Consumer<@Nullable Answer<Result>> applied) {
    this.client = client;
    this.key = key;
    this.write = write;
    this.applied = applied;
    startNanos = client.simulation.nanos();
  }

  private void send() {
    int mine = ++attempt;
    long ageMillis = (client.simulation.nanos() - startNanos) / 1_000_000;
    var named = IdempotencyKey.parse(key, mine == 1 ? IdempotencyKey.FIRST : ageMillis);
    int fate = client.chance.nextInt(12);
    if (fate > 1) {
      deliver(named, fate > 3 ? mine : 0);
    }
    if (fate % 3 == 0) {
      client.within(fate > 6 ? 2 : MAX_COPY_DELAY_MILLIS, () -> deliver(named, 0));
    }
    client.within(fate > 3 ? PATIENCE_MILLIS : 100, () -> retry(mine));
  }

  private void retry(int failed) {
    if (!ended && failed == attempt) {
      send();
    }
  }

  /// @param awaited the attempt that gets the response, or 0 if the response is lost
  private void deliver(IdempotencyKey named, int awaited) {
    var replica = client.replicas.get();
    if (replica != null) {
      Reply<Answer<Result>> reply =
          Reply.from(answer -> done(answer, awaited), error -> failed(error, awaited));
      var root = new CallerCredentials.Certificate(AuthUser.ROOT);
      replica.write(write, new AsUser<>(reply, AsUser.caller(root, named)));
    }
  }

  private void done(Answer<Result> answer, int awaited) {
    var earlier = first;
    first = answer.value();
    Violation.unless(
        earlier == null || earlier.equals(first),
        SAME,
        () -> "%s with the key %s got %s, and then %s".formatted(write, key, earlier, first));
    end(answer, awaited);
  }

  private void failed(ConcordException error, int awaited) {
    var code = error.code();
    boolean unknown = code == ErrorCode.OUTCOME_FORGOTTEN;
    if (code == ErrorCode.RESPONSE_LOST || (unknown && client.usersChange)) {
      end(null, awaited);
    } else if (!client.usersChange) {
      Violation.unless(
          code != ErrorCode.IDEMPOTENCY_KEY_REUSED && (ended || !unknown),
          KNOWN,
          () -> "%s with the key %s got %s".formatted(write, key, error.getMessage()));
    }
  }

  private void end(@Nullable Answer<Result> answer, int awaited) {
    if (awaited != 0 && !ended) {
      ended = true;
      applied.accept(answer);
    }
  }
}
