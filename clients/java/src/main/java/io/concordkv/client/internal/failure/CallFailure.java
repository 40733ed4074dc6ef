package io.concordkv.client.internal.failure;

import io.grpc.Status;

/// What the error of a member says about a call. `clients/contract/statuses.tsv` has the cases.
///
/// @param name as of [ErrorNames]
/// @param named whether the member has sent the name
public record CallFailure(Status.Code code, String name, boolean named) {
  public static CallFailure of(Throwable failure) {
    return new CallFailure(
        Status.fromThrowable(failure).getCode(),
        ErrorNames.of(failure),
        ErrorNames.sentWith(failure) != null);
  }

  /// Whether the role of the member excludes this kind of call. It has not executed the call.
  public boolean wrongMember() {
    return code == Status.Code.UNIMPLEMENTED
        || name.equals("NOT_SUPPORTED_FOR_LEARNER")
        || name.equals("NOT_SUPPORTED_FOR_WITNESS");
  }

  /// Whether the member knows no leader. It has not executed the call.
  public boolean noLeader() {
    return name.equals("NO_LEADER");
  }

  /// The response of a standby cluster, and of both clusters while they exchange their roles.
  public boolean notPrimary() {
    return name.equals("NOT_PRIMARY");
  }

  /// Whether a member of another cluster, or one with a replica, must serve the call.
  public boolean servedElsewhere() {
    return notPrimary() || name.equals("NO_REPLICA_HERE");
  }

  /// Whether a member that received a write has not executed it and never will.
  public boolean notExecuted() {
    return switch (name) {
      case "TOO_MANY_REQUESTS",
          "UNHEALTHY",
          "NOT_ENOUGH_STARTED",
          "MEMBERS_CHANGING",
          "VALIDATOR_FAILED" ->
          true;
      case "PARTLY_DELETED" -> false;
      // A full etcd applies a put that has passed its first check.
      case "NO_SPACE" -> named;
      default ->
          switch (code) {
            case UNAVAILABLE, CANCELLED, UNKNOWN, INTERNAL, DEADLINE_EXCEEDED -> false;
            default -> true;
          };
    };
  }
}
