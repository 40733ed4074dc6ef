package io.concordkv.cli.repository;

import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import java.io.ByteArrayInputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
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

  private final S3Client client;
  private final String bucket;
  private final String prefix;
  private final String location;

  /// False once the server has refused a condition that held, and accepted the plain write.
  private boolean conditional = true;

  private record Version(Bytes content, @Nullable String entityTag) {}

  private S3Store(S3Client client, TargetUrl.Bucket url) {
    this.client = client;
    bucket = url.name();
    prefix = url.prefix();
    location = url.location();
  }

  static ObjectStore open(TargetUrl.Bucket url, Map<String, String> environment) {
    // The JDK keeps only five idle connections, so most parallel reads would open a new one.
    System.getProperties().putIfAbsent("http.maxConnections", "64");
    try {
      return new S3Store(new S3Settings(url.options(), environment).client(), url);
    } catch (SdkException | IllegalArgumentException | IllegalStateException invalid) {
      throw BackupException.refused(
          "the endpoint, region or profile for S3 is invalid: " + invalid.getMessage());
    }
  }

  @Override
  public void put(String name, Bytes content) {
    var _ = call(() -> upload(name, content, _ -> {}));
  }

  /// Sends `If-None-Match` or `If-Match`. Servers without them ignore or refuse these headers.
  @Override
  public boolean replace(String name, @Nullable Bytes expected, Bytes content) {
    return conditional
        ? call(() -> replaceConditionally(name, expected, content))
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
          // An unchanged object shows that the server cannot evaluate the condition.
          conditional = !ObjectStore.super.replace(name, expected, content);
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
      if (code(refused).equals("NoSuchKey")) {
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
            put -> condition.accept(put.bucket(bucket).key(prefix + name).contentMD5(md5)), body);
    return true;
  }

  @Override
  public @Nullable Bytes get(String name, long offset, int length) {
    return call(() -> range(name, "bytes=" + offset + "-" + (offset + length - 1))).orElse(null);
  }

  private Optional<Bytes> range(String name, String range) {
    try {
      return Optional.of(
          Bytes.wrap(
              client
                  .getObjectAsBytes(get -> get.bucket(bucket).key(prefix + name).range(range))
                  .asByteArrayUnsafe()));
    } catch (S3Exception refused) {
      if (refused.statusCode() == RANGE_NOT_SATISFIABLE) {
        return Optional.of(Bytes.EMPTY);
      } else if (code(refused).equals("NoSuchKey")) {
        return Optional.empty();
      }
      throw refused;
    }
  }

  @Override
  public List<String> list(String folder) {
    return call(() ->
        client
            .listObjectsV2Paginator(list -> list.bucket(bucket).prefix(prefix + folder + "/"))
            .contents()
            .stream()
            .map(object -> object.key().substring(prefix.length()))
            .sorted()
            .toList());
  }

  @Override
  public void delete(String name) {
    var _ = call(() -> client.deleteObject(delete -> delete.bucket(bucket).key(prefix + name)));
  }

  @Override
  public String location() {
    return location;
  }

  @Override
  public void close() {
    client.close();
  }

  private <T> T call(Supplier<T> request) {
    try {
      return request.get();
    } catch (BackupException explained) {
      throw explained;
    } catch (S3Exception refused) {
      throw failure(
          "answers %d %s. %s".formatted(refused.statusCode(), code(refused), advice(refused)));
    } catch (RuntimeException failed) {
      // The SDK also reports bad endpoints and profiles with the exceptions of the JDK.
      throw failure(
          "is unreachable: "
              + failed.getMessage()
              + ". Check the endpoint, the network and the credentials");
    }
  }

  private static String advice(S3Exception refused) {
    if (code(refused).contains("Quota") || refused.statusCode() == 507) {
      return "It is full, and its earlier backups are intact. Free space, for example with `concord backup prune`";
    }
    if (code(refused).matches("ExpiredToken|InvalidToken|TokenRefreshRequired")) {
      return "Renew the temporary credentials. A member reads those of a profile again by itself, and those of variables at its restart";
    } else if (code(refused).equals("RequestTimeTooSkewed")) {
      return "Correct the clock of this machine";
    }
    return switch (refused.statusCode()) {
      case 301, 307, 400 -> "Check the region of the bucket, and name it with ?region=NAME";
      case 401, 403 -> "Check the credentials, and that they may list, get, put and delete objects";
      case 404 -> "Create the bucket, or correct its name";
      default -> "Check the server, and try again";
    };
  }

  private static String code(S3Exception refused) {
    var details = refused.awsErrorDetails();
    return details == null ? "" : Objects.requireNonNullElse(details.errorCode(), "");
  }

  private BackupException failure(String text) {
    return new BackupException(
        BackupException.Kind.TARGET, "the target " + location() + " " + text);
  }
}
