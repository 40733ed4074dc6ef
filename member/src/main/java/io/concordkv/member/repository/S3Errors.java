package io.concordkv.member.repository;

import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.model.S3Exception;

/// The cause and the next step for the error responses of S3 servers.
final class S3Errors {
  private static final int INSUFFICIENT_STORAGE = 507;

  /// A schedule stores only 1,000 characters of an error, and the advice comes last.
  private static final int MAX_MESSAGE_CHARACTERS = 300;

  private S3Errors() {}

  /// The status, the code and the server's own message.
  static String response(S3Exception refused) {
    var message = message(refused);
    return (refused.statusCode() + " " + code(refused)).strip()
        + (message.isEmpty() ? "" : " (\"" + message + "\")");
  }

  /// @param listing whether the request was a listing, which names no key
  static String advice(S3Exception refused, boolean listing) {
    var code = code(refused);
    var message = message(refused).toLowerCase(Locale.ROOT);
    if (isArchived(refused)) {
      return "The object is in an archive class. Restore the objects of its backup there, and exclude the repository from lifecycle transitions";
    } else if (code.contains("MaxVersions")) {
      return "Add a lifecycle rule that deletes noncurrent versions, and delete those of this object";
    } else if (isFull(refused)) {
      return "It is full, and its earlier backups are intact. Free space, for example with `concord backup prune`";
    } else if (code.matches("ExpiredToken|InvalidToken|TokenRefreshRequired")) {
      return "Renew the temporary credentials. A member reads those of a profile again by itself, and those of variables at its restart";
    } else if (code.equals("RequestTimeTooSkewed")) {
      return "Correct the clock of this machine";
    } else if (code.matches(
            "SecondLevelDomainForbidden|VirtualHostDomainRequired|PathStyleDomainForbidden")
        || message.matches(".*virtual[- ]host.*")) {
      return "The server needs the bucket in the host name: add addressing=virtual to the options of the URL";
    } else if (code.equals("NoSuchKey") && listing) {
      return "The endpoint must not contain the bucket. If the server needs it in the host name, add addressing=virtual to the options of the URL";
    } else if (code.matches(
            "ObjectLocked|RetentionPolicyNotMet|ObjectUnderActiveHold|FileImmutable")
        || message.matches(".*(worm protected|object lock|retention policy).*")) {
      return "The bucket protects the object against changes. Shorten its retention, or use another bucket";
    } else if (S3Retries.mayPass(refused)) {
      return "The server was throttling or failing for %d s. Check its load, and try again"
          .formatted(S3Retries.PATIENCE.toSeconds());
    } else if (code.matches("AuthorizationHeaderMalformed|IllegalLocationConstraintException")
        || message.contains("region")) {
      return "Check the region of the bucket, and name it with ?region=NAME";
    }
    return switch (refused.statusCode()) {
      case 301, 307 -> "Check the region of the bucket, and name it with ?region=NAME";
      case 400 -> "Check the endpoint, the region and the settings of the bucket";
      case 401, 403 ->
          code.isEmpty()
              ? "The response is no error of S3, so a proxy or a gateway may have sent it. Check the endpoint and the credentials"
              : "Check the credentials, and that they may list, get, put and delete objects";
      case 404 ->
          code.isEmpty()
              ? "Check the endpoint and the name of the bucket"
              : "Create the bucket, or correct its name";
      case 407 -> "Check the user and the password for the proxy";
      default -> "Check the server, and try again";
    };
  }

  static boolean isArchived(S3Exception refused) {
    return code(refused).equals("InvalidObjectState");
  }

  static boolean isFull(S3Exception refused) {
    return code(refused).contains("Quota") || refused.statusCode() == INSUFFICIENT_STORAGE;
  }

  static boolean isMissingKey(S3Exception refused) {
    return code(refused).equals("NoSuchKey");
  }

  /// Empty if the response has no error document.
  static String code(S3Exception refused) {
    var details = refused.awsErrorDetails();
    return details == null ? "" : oneLine(details.errorCode());
  }

  private static String message(S3Exception refused) {
    var details = refused.awsErrorDetails();
    return details == null ? "" : oneLine(details.errorMessage());
  }

  private static String oneLine(@Nullable String text) {
    var line = Objects.requireNonNullElse(text, "").replaceAll("[\\s\\p{Cc}]+", " ").strip();
    return line.length() <= MAX_MESSAGE_CHARACTERS
        ? line
        : line.substring(0, MAX_MESSAGE_CHARACTERS) + "...";
  }
}
