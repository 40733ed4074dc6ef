package io.concordkv.edge.auth;

import at.favre.lib.crypto.bcrypt.BCrypt;
import at.favre.lib.crypto.bcrypt.LongPasswordStrategies;
import at.favre.lib.crypto.bcrypt.Radix64Encoder;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.auth.PasswordHash;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Hashes and checks passwords with bcrypt, as etcd does. This takes about 50 ms of processor time
/// each, so it has threads of its own: at most half of the processors.
///
/// Each method overwrites the given password when it is no longer needed.
public final class PasswordHasher {
  public static final int DEFAULT_COST = 10;

  /// The longest password in bytes. Bcrypt ignores all further bytes.
  public static final int MAX_BYTES = 72;

  private static final Logger LOG = LoggerFactory.getLogger(PasswordHasher.class);
  private static final int MAX_WAITING = 1000;
  private static final BCrypt.Version FORMAT = BCrypt.Version.VERSION_2A;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final int cost;
  private final PasswordHash wrong;
  private final ThreadPoolExecutor workers;
  private final Consumer<RuntimeException> failed;

  /// @param cost logarithm of the work for a hash; the default cost replaces an invalid one
  public PasswordHasher(int cost) {
    this.cost = cost < BCrypt.MIN_COST || cost > BCrypt.MAX_COST ? DEFAULT_COST : cost;
    // Its cost is that of other hashes. There is no known password for it.
    wrong = new PasswordHash(Bytes.of("$2a$%02d$".formatted(this.cost) + ".".repeat(53)));
    int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
    workers =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(MAX_WAITING),
            Thread.ofPlatform().daemon().name("passwords-", 0).factory());
    workers.allowCoreThreadTimeOut(true);
    failed = _ -> {};
  }

  private PasswordHasher(PasswordHasher others, Consumer<RuntimeException> failed) {
    cost = others.cost;
    wrong = others.wrong;
    workers = others.workers;
    this.failed = failed;
  }

  /// Returns a hasher with the same threads that tells `failed` if its work or a `done` throws. The
  /// caller would otherwise wait for ever.
  public PasswordHasher onFailure(Consumer<RuntimeException> failed) {
    return new PasswordHasher(this, failed);
  }

  /// Passes the hash of `password` to `done`, on a thread of its own.
  ///
  /// @param cancelled whether the result is still needed; if not, `done` is not called
  public void hash(byte[] password, BooleanSupplier cancelled, Consumer<PasswordHash> done) {
    hashAfter(PasswordHash.NONE, password, cancelled, done);
  }

  /// Passes the hash of a user's next password to `done`, on a thread of its own. The hash has the
  /// [PasswordHash#userId] of `previous`. The other 10 bytes of the salt are new.
  public void hashAfter(
      PasswordHash previous,
      byte[] password,
      BooleanSupplier cancelled,
      Consumer<PasswordHash> done) {
    run(password, cancelled, () -> hash(password, previous.userId()), done);
  }

  /// Tells `done` whether `password` belongs to `hash`, on a thread of its own. An empty password
  /// never does.
  ///
  /// @param cancelled whether the result is still needed; if not, `done` is not called
  public void check(
      byte[] password, PasswordHash hash, BooleanSupplier cancelled, Consumer<Boolean> done) {
    boolean possible = password.length > 0 && !hash.text().isEmpty();
    run(password, cancelled, () -> matches(password, possible ? hash : wrong) && possible, done);
  }

  /// Runs `done` after the time of a [#check], for an unknown user. So the time does not tell which
  /// users exist.
  public void reject(byte[] password, BooleanSupplier cancelled, Runnable done) {
    check(password, wrong, cancelled, _ -> done.run());
  }

  private <T> void run(
      byte[] password, BooleanSupplier cancelled, Supplier<T> work, Consumer<T> done) {
    try {
      workers.execute(() -> {
        try {
          T result;
          try {
            if (cancelled.getAsBoolean()) {
              return;
            }
            result = work.get();
          } finally {
            Arrays.fill(password, (byte) 0);
          }
          done.accept(result);
        } catch (RuntimeException e) {
          LOG.warn("a call with a password failed", e);
          failed.accept(e);
        }
      });
    } catch (RejectedExecutionException full) {
      Arrays.fill(password, (byte) 0);
      throw new ConcordException(ErrorCode.TOO_MANY_REQUESTS);
    }
  }

  /// An empty password permits no login.
  private PasswordHash hash(byte[] password, String userId) {
    if (password.length == 0) {
      return PasswordHash.NONE;
    }
    var salt = new byte[BCrypt.SALT_LENGTH];
    RANDOM.nextBytes(salt);
    if (!userId.isEmpty()) {
      var kept = new Radix64Encoder.Default().decode(userId.getBytes(StandardCharsets.US_ASCII));
      System.arraycopy(kept, 0, salt, 0, kept.length);
    }
    return new PasswordHash(Bytes.wrap(BCrypt.with(FORMAT).hash(cost, salt, password)));
  }

  private static boolean matches(byte[] password, PasswordHash hash) {
    try {
      return BCrypt.verifyer(null, LongPasswordStrategies.truncate(FORMAT))
          .verify(password, hash.text().toArray())
          .verified;
    } catch (IllegalArgumentException noHash) {
      return false;
    }
  }
}
