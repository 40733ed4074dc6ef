package io.concordkv.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A member in the process of the test, which also runs the examples of the manual.
final class DataServer implements AutoCloseable {
  static final Duration PATIENCE = Duration.ofSeconds(60);
  static final Path ROOT = Path.of(System.getProperty("concord.root", "../.."));

  private static final Pattern EXAMPLE = Pattern.compile("(?ms)^\\$ ([^\n]*)\n(.*?)(?=^\\$ |^```)");
  private static final Pattern WORD = Pattern.compile("'([^']*)'|\\S+");

  final ClientOptions options;
  final String url;
  final Path directory;
  private final TestCluster member;
  private final Map<ClientOptions, ConcordClient> clients = new HashMap<>();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  DataServer(Path directory) {
    this(directory, LoopbackPorts.free(2));
  }

  /// @param ports for clients and for peers
  DataServer(Path directory, List<Integer> ports, String... more) {
    this.directory = directory;
    member = TestCluster.single(directory.resolve("data"), ports, more);
    url = member.url(0);
    options =
        ClientOptions.of(List.of(Endpoint.parse(url)))
            .withDialTimeout(PATIENCE)
            .withCallTimeout(PATIENCE);
    member.startInProcess(0, "--advertise-client-urls=" + url, "--bcrypt-cost=4");
  }

  ConcordClient client(String keyspace) {
    return clients.computeIfAbsent(selecting(keyspace), member::client);
  }

  /// The password of a user is its name.
  ConcordClient client(String keyspace, String user) {
    return clients.computeIfAbsent(selecting(keyspace).withUser(user, user), member::client);
  }

  private ClientOptions selecting(String keyspace) {
    return keyspace.isEmpty() ? options : options.withKeyspace(keyspace);
  }

  Ran run(String input, String... words) {
    return LocalCommand.run(
        Map.of(),
        input,
        Stream.concat(Stream.of("--endpoints=" + url, "--command-timeout=60s"), Stream.of(words))
            .toList());
  }

  HttpResponse<byte[]> post(String path, byte[] body, String... headers) {
    var request =
        HttpRequest.newBuilder(URI.create(url + path))
            .POST(HttpRequest.BodyPublishers.ofByteArray(body));
    return http.sendAsync(
            (headers.length == 0 ? request : request.headers(headers)).build(),
            HttpResponse.BodyHandlers.ofByteArray())
        .join();
  }

  /// Runs the lines of a page that begin with `$`, and compares their output. `cat` makes its file.
  void runExamples(String page) throws IOException {
    var examples = EXAMPLE.matcher(Files.readString(ROOT.resolve(page))).results().toList();
    assertThat(examples).isNotEmpty();
    for (var example : examples) {
      var words =
          WORD.matcher(example.group(1))
              .results()
              .map(word -> Objects.requireNonNullElse(word.group(1), word.group()))
              .map(word ->
                  word.matches(".*\\.(csv|geojson)") ? directory.resolve(word).toString() : word)
              .toList();
      var output =
          switch (words.getFirst()) {
            case "cat" ->
                Files.readString(Files.writeString(Path.of(words.getLast()), example.group(2)));
            case "curl" ->
                new String(
                    post(
                            words.get(1).replace("http://127.0.0.1:2379", ""),
                            words.getLast().getBytes(StandardCharsets.UTF_8))
                        .body(),
                    StandardCharsets.UTF_8);
            default -> run("", words.stream().skip(1).toArray(String[]::new)).succeeded();
          };
      assertThat(output.strip()).as(example.group(1)).isEqualTo(example.group(2).strip());
    }
  }

  @Override
  public void close() {
    http.shutdownNow();
    member.close();
  }
}
