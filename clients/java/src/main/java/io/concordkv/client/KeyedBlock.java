package io.concordkv.client;

import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A transaction with an idempotency key that the application has chosen.
///
/// A repeated block sees the writes of its earlier commit, so it may fail or write nothing. Unless
/// a run has written, a lookup of the key therefore decides the outcome.
final class KeyedBlock {
  /// Errors of a lookup which say that no key is stored, or which fail each call of the client.
  private static final Set<String> DEFINITE =
      Set.of(
          "UPGRADE_NOT_FINALIZED",
          "LOGIN_FAILED",
          "LOGIN_WITHOUT_PASSWORD",
          "USER_EMPTY",
          "INVALID_AUTH_TOKEN",
          "KEYSPACE_NOT_FOUND",
          "KEYSPACE_CLOSING");

  private final String key;
  private boolean written;

  /// @throws IllegalArgumentException if the key is invalid, or has the form of a generated one
  KeyedBlock(String key) {
    this.key = WriteKeys.checked(key);
    if (key.startsWith(WriteKeys.PREFIX)) {
      throw new IllegalArgumentException(
          "the idempotency key of a transaction must not start with " + WriteKeys.PREFIX);
    }
  }

  String key() {
    return key;
  }

  /// Records that a run has committed its writes.
  void wrote() {
    written = true;
  }

  /// Returns the result of `transaction`, unless the key was committed before.
  <T extends @Nullable Object> T run(TransactionRequests requests, Supplier<T> transaction) {
    T result;
    try {
      result = transaction.get();
    } catch (RuntimeException failure) {
      if (!isFinal(failure)) {
        lookUp(requests, failure);
      }
      throw failure;
    }
    if (!written) {
      lookUp(requests, null);
    }
    return result;
  }

  private boolean isFinal(RuntimeException failure) {
    return failure instanceof ClientException.OutcomeUnknown unknown
        ? unknown.idempotencyKey().filter(key::equals).isPresent()
        : KeyedWrite.saysTaken(failure) || failure instanceof CancellationException;
  }

  /// @param ofBlock the failure of the transaction, or null if it has ended without a write
  private void lookUp(TransactionRequests requests, @Nullable RuntimeException ofBlock) {
    try {
      requests.lookUpKey();
    } catch (ClientException failure) {
      if (KeyedWrite.saysTaken(failure)
          || DEFINITE.contains(failure.errorName())
          || (failure instanceof ClientException.Rejected refused && refused.isUnsupported())) {
        throw failure;
      }
      var reason =
          "this run has written nothing, but the lookup of an earlier commit has failed: "
              + failure.getMessage()
              + (ofBlock == null ? "" : "; the run ended with: " + ofBlock.getMessage());
      throw new ClientException.OutcomeUnknown(
              "the transaction",
              requests.calls().preferred(),
              reason,
              ofBlock == null ? failure : ofBlock)
          .of(key, null);
    }
  }
}
