package io.concordkv.member.repository;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.DirectoryStore;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.real.RealEnv;
import java.net.URLDecoder;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// The address of a repository: a directory, `file:///path`, or `s3://bucket/prefix?options`.
public sealed interface TargetUrl {
  /// Returns the objects at this address. It makes no request yet.
  ///
  /// @param environment has the credentials and defaults for S3
  ObjectStore open(Map<String, String> environment);

  /// Returns the objects at this address, without making a request. `warn` gets the problems that
  /// fail no request.
  ///
  /// @param warn called on the thread of the request
  default ObjectStore open(Map<String, String> environment, Consumer<String> warn) {
    return open(environment);
  }

  /// The address without its options.
  String location();

  /// A directory of this machine.
  record Directory(Path path) implements TargetUrl {
    @Override
    public String location() {
      return path.toAbsolutePath().normalize().toString();
    }

    @Override
    public ObjectStore open(Map<String, String> environment) {
      return new DirectoryStore(RealEnv.rawFilesIn(path));
    }
  }

  /// A part of a bucket.
  ///
  /// @param prefix empty, or ends with a slash
  record Bucket(String name, String prefix, Map<String, String> options) implements TargetUrl {
    private static final List<String> OPTIONS =
        List.of("endpoint", "region", "profile", "credentials", "addressing", "sse", "kms-key");

    @Override
    public String location() {
      return "s3://" + name + "/" + prefix;
    }

    @Override
    public ObjectStore open(Map<String, String> environment) {
      return open(environment, _ -> {});
    }

    @Override
    public ObjectStore open(Map<String, String> environment, Consumer<String> warn) {
      return S3Store.open(this, environment, warn);
    }
  }

  /// Fails with a [BackupException] that repeats no secret of a mistaken URL.
  static TargetUrl parse(String typed) {
    var text = typed.strip();
    int colon = text.indexOf("://");
    if (colon < 0) {
      if (text.regionMatches(true, 0, "s3:", 0, 3)) {
        throw BackupException.refused(
            "the URL of a bucket begins with s3://, as in s3://bucket/prefix");
      }
      return directory(text);
    }
    var rest = text.substring(colon + 3);
    return switch (text.substring(0, colon).toLowerCase(Locale.ROOT)) {
      case "s3" -> bucket(rest);
      case "file" -> directory(decoded(rest.replaceFirst("^localhost/", "/")));
      default ->
          throw BackupException.refused(
              "a repository is a directory or s3://bucket/prefix. For a server other than AWS, add ?endpoint=https://host:port");
    };
  }

  private static TargetUrl directory(String path) {
    if (path.isEmpty() || path.indexOf(0) >= 0) {
      throw BackupException.refused("a repository is needed: a directory or s3://bucket/prefix");
    }
    return new Directory(
        Path.of(
            path.startsWith("~/") ? System.getProperty("user.home") + path.substring(1) : path));
  }

  private static TargetUrl bucket(String text) {
    var halves = text.split("\\?", 2);
    var path = halves[0].split("/", 2);
    if (!path[0].matches("[A-Za-z0-9._-]{1,255}")) {
      throw BackupException.refused(
          "the name of a bucket must follow s3://. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and the server from ?endpoint=URL");
    }
    var options = new TreeMap<String, String>();
    for (var option : (halves.length == 1 ? "" : halves[1]).split("&", -1)) {
      var pair = option.split("=", 2);
      var name = pair[0].toLowerCase(Locale.ROOT);
      if (pair.length == 2 && !pair[1].isEmpty() && Bucket.OPTIONS.contains(name)) {
        options.put(name, decoded(pair[1]));
      } else if (!option.isEmpty()) {
        throw BackupException.refused(
            "the URL has the option \"%s\", but only these exist, each with a value: %s"
                .formatted(name, String.join(", ", Bucket.OPTIONS)));
      }
    }
    if (!options.getOrDefault("credentials", "instance").equalsIgnoreCase("instance")) {
      throw BackupException.refused("the only value of the option credentials is instance");
    } else if (!options.getOrDefault("addressing", "path").matches("(?i)path|virtual")) {
      throw BackupException.refused("the option addressing must be path or virtual");
    } else if (!options.getOrDefault("sse", "AES256").matches("AES256|aws:kms|aws:kms:dsse")) {
      throw BackupException.refused("the option sse must be AES256, aws:kms or aws:kms:dsse");
    } else if (options.containsKey("kms-key") && !options.getOrDefault("sse", "").contains("kms")) {
      throw BackupException.refused("the option kms-key needs sse=aws:kms");
    }
    var prefix =
        path.length == 1 ? "" : (path[1] + "/").replaceAll("/+", "/").replaceFirst("^/", "");
    return new Bucket(path[0], prefix, options);
  }

  private static String decoded(String text) {
    try {
      return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    } catch (IllegalArgumentException _) {
      throw BackupException.refused(
          "the URL has a % without two hexadecimal digits: write it as %25");
    }
  }
}
