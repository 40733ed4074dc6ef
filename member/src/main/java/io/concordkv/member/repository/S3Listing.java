package io.concordkv.member.repository;

import io.concordkv.backup.store.BackupException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/// Reads all pages of one listing, or fails.
///
/// The SDK's paginator stops at a page without a continuation token, even if it is truncated. Some
/// servers send such pages. The listing then continues with `start-after`, and if the server
/// ignores that, with the `marker` of the first version of the API.
final class S3Listing {
  private static final int FULL_PAGE_KEYS = 1000;
  private static final int BAD_REQUEST = 400;
  private static final int NOT_IMPLEMENTED = 501;

  /// A versioned bucket returns empty pages while it skips delete markers.
  private static final int MAX_EMPTY_PAGES = 10_000;

  private final S3Client client;
  private final S3Retries retries;
  private final String bucket;
  private final String prefix;
  private final TreeSet<String> keys = new TreeSet<>();

  /// Whether the server has announced keys after the known ones.
  private boolean truncated;

  /// @param token the token for the next page, or empty if there is none
  private record Page(List<S3Object> objects, boolean truncated, String token) {}

  private S3Listing(S3Client client, S3Retries retries, String bucket, String prefix) {
    this.client = client;
    this.retries = retries;
    this.bucket = bucket;
    this.prefix = prefix;
  }

  static SortedSet<String> keys(S3Client client, S3Retries retries, String bucket, String prefix) {
    var listing = new S3Listing(client, retries, bucket, prefix);
    if (!listing.followTokens() && !listing.followLastKeys()) {
      throw listing.failure(
          "truncates its listing after %d objects, and continues it with neither a token, start-after nor a marker. Update the server, or use another one"
              .formatted(listing.keys.size()));
    }
    return listing.keys;
  }

  private BackupException failure(String text) {
    return new BackupException(
        BackupException.Kind.TARGET, "the target s3://" + bucket + "/" + prefix + " " + text);
  }

  /// Returns whether the listing is complete.
  private boolean followTokens() {
    var used = new HashSet<>(List.of(""));
    int emptyPages = 0;
    for (var token = ""; ; ) {
      var page = page(token, "");
      boolean grew = add(page);
      truncated = page.truncated;
      boolean advances = grew || (page.objects.isEmpty() && emptyPages++ < MAX_EMPTY_PAGES);
      if (!advances || !used.add(page.token)) {
        return isLast(page);
      }
      token = page.token;
    }
  }

  private boolean followLastKeys() {
    for (boolean markers : List.of(false, true)) {
      boolean grew = true;
      while (grew) {
        var after = keys.isEmpty() ? "" : keys.last();
        Page page;
        try {
          page = markers ? pageAtMarker(after) : page("", after);
        } catch (S3Exception refused) {
          if (refused.statusCode() != NOT_IMPLEMENTED && refused.statusCode() != BAD_REQUEST) {
            throw refused;
          }
          break;
        }
        grew = add(page);
        truncated = grew ? page.truncated : truncated;
        // A repeated page shows that the server has ignored the position.
        if ((grew || page.objects.isEmpty()) && isLast(page)) {
          return true;
        }
      }
    }
    return !truncated;
  }

  /// A full page may be cut without the flag.
  private static boolean isLast(Page page) {
    return !page.truncated && page.objects.size() < FULL_PAGE_KEYS;
  }

  /// Returns whether the page has a new key.
  private boolean add(Page page) {
    return keys.addAll(
        page.objects.stream().map(S3Object::key).filter(key -> key.startsWith(prefix)).toList());
  }

  private Page page(String token, String after) {
    var page =
        retries.run(() ->
            client.listObjectsV2(list ->
                list.bucket(bucket)
                    .prefix(prefix)
                    .continuationToken(token.isEmpty() ? null : token)
                    .startAfter(after.isEmpty() ? null : after)));
    // The SDK reads any XML document, such as a login page, as an empty listing.
    if (page.contents().isEmpty()
        && Stream.of(page.name(), page.isTruncated(), page.keyCount(), page.nextContinuationToken())
            .allMatch(Objects::isNull)) {
      throw failure(
          "does not respond with a listing of S3. Check the endpoint, and any proxy or gateway before it");
    }
    return new Page(
        page.contents(),
        Boolean.TRUE.equals(page.isTruncated()),
        Objects.requireNonNullElse(page.nextContinuationToken(), ""));
  }

  private Page pageAtMarker(String after) {
    var page =
        retries.run(() ->
            client.listObjects(
                list -> list.bucket(bucket).prefix(prefix).marker(after.isEmpty() ? null : after)));
    return new Page(page.contents(), Boolean.TRUE.equals(page.isTruncated()), "");
  }
}
