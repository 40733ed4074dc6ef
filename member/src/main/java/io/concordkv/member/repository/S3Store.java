package io.concordkv.member.repository;

import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import java.io.ByteArrayInputStream;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.utils.Md5Utils;

/// Objects below a prefix of an S3 bucket.
final class S3Store implements ObjectStore {
  private static final int BAD_REQUEST = 400;
  private static final int NOT_FOUND = 404;
  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final int RANGE_NOT_SATISFIABLE = 416;
  private static final int NOT_IMPLEMENTED = 501;

  /// The codes with which status 400 refuses a header. Others, such as those of KMS, may pass.
  private static final List<String> REFUSED_HEADER =
      List.of(
          "",
          "BadRequest",
          "InvalidArgument",
          "InvalidRequest",
          "NotImplemented",
          "UnsupportedHeader");

  private static final Logger LOG = LoggerFactory.getLogger(S3Store.class);
  private static final String LISTING = "listing";

  private final S3Client client;
  private final S3Retries retries;
  private final Consumer<String> warn;
  private final AtomicBoolean warnedOfVersions = new AtomicBoolean();
  private final String bucket;
  private final String prefix;
  private final String location;
  private final Map<String, String> options;

  /// The [note][S3Route#note] for the last request. All requests go to one host.
  private volatile String routeNote = "";

  /// False once the server has refused a condition that held, and accepted the plain write.
  private boolean conditional = true;

  private record Version(Bytes content, @Nullable String entityTag) {}

  private S3Store(TargetUrl.Bucket url, Map<String, String> environment, Consumer<String> warn) {
    bucket = url.name();
    prefix = url.prefix();
    location = url.location();
    options = url.options();
    this.warn = warn;
    var route = S3Route.of(environment);
    client =
        new S3Settings(url.options(), environment)
            .client(
                route,
                request -> {
                  requireAddressing(url, request);
                  routeNote = route.note(request);
                });
    retries =
        new S3Retries(System::nanoTime, Thread::sleep, refused -> warn.accept(retrying(refused)));
  }

  private String retrying(S3Exception refused) {
    return describe(
        "answers %s. Retrying for up to %d s"
            .formatted(S3Errors.response(refused), S3Retries.PATIENCE.toSeconds()));
  }

  @Override
  public String delay() {
    var refused = retries.delay();
    return refused == null ? "" : retrying(refused);
  }

  /// The SDK falls back to the path if it cannot put the bucket into the host name.
  private static void requireAddressing(TargetUrl.Bucket url, URI request) {
    if (url.options().getOrDefault("addressing", "").equalsIgnoreCase("virtual")
        && !String.valueOf(request.getHost()).startsWith(url.name() + ".")) {
      throw BackupException.refused(
          "addressing=virtual needs an endpoint with a host name, and a bucket name of 3 to 63 lower-case letters, digits and hyphens");
    }
  }

  static ObjectStore open(
      TargetUrl.Bucket url, Map<String, String> environment, Consumer<String> warn) {
    // The JDK keeps only five idle connections, so most parallel reads would open a new one.
    System.getProperties().putIfAbsent("http.maxConnections", "64");
    try {
      return new S3Store(url, environment, warn);
    } catch (SdkException | IllegalArgumentException | IllegalStateException invalid) {
      throw BackupException.refused(
          "the endpoint, region or profile for S3 is invalid: " + invalid.getMessage());
    }
  }

  @Override
  public void put(String name, Bytes content) {
    var _ = call("writing", name, () -> upload(name, content, _ -> {}));
  }

  /// Sends `If-None-Match` or `If-Match`. Servers without them ignore or refuse these headers.
  @Override
  public boolean replace(String name, @Nullable Bytes expected, Bytes content) {
    return conditional
        ? call("writing", name, () -> replaceConditionally(name, expected, content))
        : ObjectStore.super.replace(name, expected, content);
  }

  private boolean replaceConditionally(String name, @Nullable Bytes expected, Bytes content) {
    var current = version(name);
    if (!Objects.equals(expected, current == null ? null : current.content)) {
      return false;
    }
    try {
      return upload(
          name,
          content,
          put -> {
            if (current == null) {
              put.ifNoneMatch("*");
            } else {
              put.ifMatch(current.entityTag);
            }
          });
    } catch (S3Exception refused) {
      return switch (refused.statusCode()) {
        case CONFLICT -> false;
        case PRECONDITION_FAILED, NOT_FOUND, BAD_REQUEST, NOT_IMPLEMENTED -> {
          if (refused.statusCode() == BAD_REQUEST
              && !REFUSED_HEADER.contains(S3Errors.code(refused))) {
            throw refused;
          }
          // An unchanged object shows that the server cannot evaluate the condition.
          conditional = !ObjectStore.super.replace(name, expected, content);
          if (!conditional) {
            LOG.info(
                "the server has no conditional writes, so writes only compare first target={} response={}",
                location,
                S3Errors.response(refused));
          }
          yield !conditional;
        }
        default -> throw refused;
      };
    }
  }

  private @Nullable Version version(String name) {
    try {
      var read = client.getObjectAsBytes(get -> get.bucket(bucket).key(prefix + name));
      return new Version(Bytes.wrap(read.asByteArrayUnsafe()), read.response().eTag());
    } catch (S3Exception refused) {
      if (S3Errors.isMissingKey(refused)) {
        return null;
      }
      throw refused;
    }
  }

  private boolean upload(String name, Bytes content, Consumer<PutObjectRequest.Builder> condition) {
    var bytes = content.toArray();
    var body =
        RequestBody.fromContentProvider(
            () -> new ByteArrayInputStream(bytes), bytes.length, "application/octet-stream");
    // The server checks this digest, and buckets with Object Lock require it.
    var md5 = Md5Utils.md5AsBase64(bytes);
    var _ =
        client.putObject(
            put ->
                condition.accept(
                    put.bucket(bucket)
                        .key(prefix + name)
                        .contentMD5(md5)
                        .serverSideEncryption(options.get("sse"))
                        .ssekmsKeyId(options.get("kms-key"))),
            body);
    return true;
  }

  @Override
  public @Nullable Bytes get(String name, long offset, int length) {
    return call("reading", name, () -> range(name, offset, length)).orElse(null);
  }

  private Optional<Bytes> range(String name, long offset, int length) {
    var range = "bytes=" + offset + "-" + (offset + length - 1);
    try {
      return Optional.of(
          Bytes.wrap(
              client
                  .getObjectAsBytes(get -> get.bucket(bucket).key(prefix + name).range(range))
                  .asByteArrayUnsafe()));
    } catch (S3Exception refused) {
      if (refused.statusCode() == RANGE_NOT_SATISFIABLE) {
        return Optional.of(Bytes.EMPTY);
      } else if (S3Errors.isMissingKey(refused)) {
        return Optional.empty();
      }
      throw refused;
    }
  }

  @Override
  public List<String> list(String folder) {
    return explained(
        LISTING,
        folder + "/",
        () ->
            S3Listing.keys(client, retries, bucket, prefix + folder + "/").stream()
                .map(key -> key.substring(prefix.length()))
                .toList());
  }

  @Override
  public void delete(String name) {
    boolean keepsVersion = call("deleting", name, () -> remove(name));
    if (keepsVersion && !warnedOfVersions.getAndSet(true)) {
      warn.accept(
          "the bucket %s keeps the versions of deleted objects. Their space is freed only by a lifecycle rule that deletes noncurrent versions"
              .formatted(bucket));
    }
  }

  /// Returns whether the server has only added a delete marker.
  private boolean remove(String name) {
    try {
      return Boolean.TRUE.equals(
          client.deleteObject(delete -> delete.bucket(bucket).key(prefix + name)).deleteMarker());
    } catch (S3Exception refused) {
      // AWS responds with 204 for a missing object, and Google with 404.
      if (refused.statusCode() == NOT_FOUND && !S3Errors.code(refused).equals("NoSuchBucket")) {
        return false;
      }
      throw refused;
    }
  }

  @Override
  public String location() {
    return location;
  }

  @Override
  public void close() {
    client.close();
  }

  private <T> T call(String action, String name, Supplier<T> request) {
    return explained(action, name, () -> retries.run(request));
  }

  private <T> T explained(String action, String name, Supplier<T> request) {
    try {
      return request.get();
    } catch (BackupException explained) {
      throw new BackupException(explained.kind(), withRoute(explained.reason()));
    } catch (S3Exception refused) {
      // Readers skip a refused backup that they do not need, as they do without its key.
      throw new BackupException(
          S3Errors.isArchived(refused) ? BackupException.Kind.REFUSED : BackupException.Kind.TARGET,
          describe(
              "answers %s when %s %s. %s"
                  .formatted(
                      S3Errors.response(refused),
                      action,
                      action.equals(LISTING) ? name : "the object " + name,
                      S3Errors.advice(refused, action.equals(LISTING)))));
    } catch (RuntimeException failed) {
      // The SDK also reports bad endpoints and profiles with the exceptions of the JDK.
      throw new BackupException(
          BackupException.Kind.TARGET,
          describe(
              "is unreachable: "
                  + failed.getMessage()
                  + ". Check the endpoint, the network and the credentials"));
    }
  }

  private String describe(String text) {
    return withRoute("the target " + location + " " + text);
  }

  private String withRoute(String text) {
    var note = routeNote;
    return note.isEmpty() || text.endsWith(note) ? text : text + ". " + note;
  }
}
