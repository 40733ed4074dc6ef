package io.concordkv.bench.differential;

import com.google.protobuf.ByteString;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.TextFormat.ParseException;
import io.concordkv.base.real.RealDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;

/// Compares this build with a real etcd. Arguments: the binary of etcd, the launcher of this build,
/// the number of requests, the seed.
///
/// 1. Both start with empty data, and get the same requests one by one.
/// 2. After a part of the requests, users and roles are created and authentication is enabled.
/// 3. After [#ROUND] requests, both start again with empty data and the next seed.
///
/// Exits with 1 if a response differs.
public final class DifferentialRun {
  private static final int ROUND = 1000;

  /// The requests of a round before authentication is enabled.
  private static final int WITHOUT_USERS = 600;

  private static final List<String> USERS =
      List.of(
          "UserAdd name: 'root' password: 'secret'",
          "UserAdd name: 'alice' password: 'secret'",
          "UserAdd name: 'bob' password: 'secret'",
          "RoleAdd name: 'root'",
          "RoleAdd name: 'reader'",
          "RoleAdd name: 'writer'",
          "RoleGrantPermission name: 'reader' perm { permType: READ key: 'a' range_end: 'c' }",
          "RoleGrantPermission name: 'writer' perm { permType: READWRITE key: 'a' range_end: 'b' }",
          "RoleGrantPermission name: 'writer' perm { permType: WRITE key: 'd' }",
          "UserGrantRole user: 'root' role: 'root'",
          "UserGrantRole user: 'alice' role: 'reader'",
          "UserGrantRole user: 'alice' role: 'writer'",
          "UserGrantRole user: 'bob' role: 'reader'",
          "AuthEnable");

  private static final String DENIED = "PERMISSION_DENIED";

  /// The end of a range that has all keys from its first one on.
  private static final ByteString ALL_FOLLOWING = ByteString.copyFrom(new byte[1]);

  /// The responses of etcd when it has lowered its version.
  private static final Pattern LOWERED =
      Pattern.compile("[vV]ersion: \"3\\.6|downgrade job in progress");

  /// The patch number of the version that a server reports.
  private static final Pattern PATCH = Pattern.compile("(?<= version: \"3\\.7)\\.\\d+");

  /// Whether to print all requests with the responses of etcd.
  private static final boolean TRACE = System.getenv("TRACE") != null;

  private final Path etcd;
  private final Path ours;
  private final Path directory;
  private final AnswerDifferences findings = new AnswerDifferences();

  private DifferentialRun(Path etcd, Path ours, Path directory) {
    this.etcd = etcd;
    this.ours = ours;
    this.directory = directory;
  }

  public static void main(String[] arguments) throws IOException {
    if (arguments.length != 4 || arguments[0].isEmpty()) {
      System.err.println("usage: make differential ETCD=path/to/etcd [REQUESTS=10000] [SEED=1]");
      System.exit(2);
    }
    int requests = Integer.parseInt(arguments[2]);
    long seed = Long.parseLong(arguments[3]);
    var directory = Files.createTempDirectory("concord-differential");
    var run = new DifferentialRun(Path.of(arguments[0]), Path.of(arguments[1]), directory);
    for (int done = 0; done < requests; done += ROUND) {
      run.round(seed + done / ROUND, Math.min(ROUND, requests - done));
    }
    RealDirectories.deleteTree(directory);
    System.out.print(run.findings.report());
    System.out.printf("%d requests, %d differences%n", requests, run.findings.count());
    System.exit(run.findings.count() == 0 ? 0 : 1);
  }

  private void round(long seed, int requests) {
    var generator = new ComparedRequests(new Random(seed));
    var place = directory.resolve(Long.toString(seed));
    try (var theirs = ComparedServer.start(etcd, place.resolve("etcd"));
        var mine = ComparedServer.start(ours, place.resolve("concord"))) {
      for (int i = 0; i < requests; i++) {
        if (i == WITHOUT_USERS) {
          enableUsers(seed, theirs, mine);
        }
        var request = generator.next(i >= WITHOUT_USERS);
        long revision = compare("seed %d, %d:".formatted(seed, i), request, theirs, mine);
        if (revision > 0) {
          generator.revision(revision);
        }
      }
    }
  }

  private long compare(
      String place, GeneratedRequest request, ComparedServer theirs, ComparedServer mine) {
    var expected = theirs.ask(request);
    var answer = mine.ask(request);
    if (TRACE) {
      System.err.printf("%s %s%n  %s%n", place, request, expected.text());
    }
    if (!expected.equals(answer) && !isIntended(request, expected, answer)) {
      findings.add(place, request, expected, answer);
    }
    return expected.revision();
  }

  /// Differences with a reason:
  /// - etcd keeps the checksums of the last ten compactions, this build that of the last one.
  /// - This build reports a constant API level, whatever patch release of etcd it runs beside.
  /// - In etcd, a user who was added with an empty password can log in with it.
  /// - A range whose end is not above its key has no keys. Whether etcd permits it depends on the
  ///   order in which permissions were granted.
  /// - Some seconds after the announcement of a downgrade, etcd lowers its version, so that an
  ///   older release can open its data. No release of etcd can open the data of this build. From
  ///   then on, etcd rejects 3.6 as a target.
  private static boolean isIntended(
      GeneratedRequest request, ComparedAnswer etcd, ComparedAnswer ours) {
    if (etcd.kind().equals(DENIED) != ours.kind().equals(DENIED)
        && hasEmptyRange(request.message())) {
      return true;
    }
    return switch (request.method().name()) {
      case "Downgrade", "Status" ->
          LOWERED.matcher(etcd.text()).find()
              || (etcd.kind().equals(ours.kind()) && withoutPatch(etcd).equals(withoutPatch(ours)))
              || (request.toString().contains("version: \"3.6")
                  && etcd.text().contains("invalid downgrade target version"));
      case "Authenticate" ->
          ours.kind().equals("INVALID_ARGUMENT")
              && !request.toString().contains("password: \"secret\"");
      default -> false;
    };
  }

  private static String withoutPatch(ComparedAnswer answer) {
    return PATCH.matcher(answer.text()).replaceFirst("");
  }

  private static boolean hasEmptyRange(Message message) {
    ByteString key = null;
    ByteString end = null;
    for (var field : message.getAllFields().entrySet()) {
      switch (field.getValue()) {
        case ByteString bytes when field.getKey().getName().equals("key") -> key = bytes;
        case ByteString bytes when field.getKey().getName().equals("range_end") -> end = bytes;
        case Message inner when hasEmptyRange(inner) -> {
          return true;
        }
        case List<?> all
            when all.stream().anyMatch(each -> each instanceof Message m && hasEmptyRange(m)) -> {
          return true;
        }
        default -> {}
      }
    }
    return key != null
        && end != null
        && !end.equals(ALL_FOLLOWING)
        && ByteString.unsignedLexicographicalComparator().compare(end, key) <= 0;
  }

  private void enableUsers(long seed, ComparedServer theirs, ComparedServer mine) {
    for (var line : USERS) {
      compare("seed %d, users:".formatted(seed), parse(line), theirs, mine);
    }
    for (var user : ComparedRequests.USERS) {
      theirs.login(user, "secret");
      mine.login(user, "secret");
    }
  }

  private static GeneratedRequest parse(String line) {
    var name = line.split(" ", 2)[0];
    var method =
        ApiMethod.all().stream().filter(each -> each.name().equals(name)).findFirst().orElseThrow();
    var message = DynamicMessage.newBuilder(method.descriptor().getInputType());
    try {
      TextFormat.merge(line.substring(name.length()), message);
    } catch (ParseException e) {
      throw new IllegalStateException(line, e);
    }
    return new GeneratedRequest(method, message.build(), "");
  }
}
