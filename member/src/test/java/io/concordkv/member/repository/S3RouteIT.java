package io.concordkv.member.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.concordkv.backup.store.BackupException;
import io.concordkv.testkit.ForwardProxy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.WebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;

/// Routes of the SDK. Each case has its own process, because the SDK reads that environment. All
/// host names resolve to loopback.
final class S3RouteIT {
  private static final String ROLE =
      """
      <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
      <AccessKeyId>of-sts</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>
      <Expiration>2999-01-01T00:00:00Z</Expiration>
      </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>\
      """;
  private static final String INSTANCE =
      """
      {"AccessKeyId":"of-instance","SecretAccessKey":"s","Token":"t","Expiration":"2999-01-01T00:00:00Z"}\
      """;

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private final int port = server.getAddress().getPort();
  private final ForwardProxy proxy = new ForwardProxy(port);
  private final String store = "http://s3.corp.test:" + port + "/";
  private final Path directory;

  S3RouteIT(@TempDir Path directory) throws IOException {
    this.directory = directory;
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            var path = exchange.getRequestURI().getPath();
            var body =
                path.endsWith("/role") ? INSTANCE : path.startsWith("/latest") ? "role" : ROLE;
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
          }
        });
    server.start();
  }

  @AfterEach
  void stop() throws IOException {
    proxy.close();
    server.stop(0);
  }

  /// Prints the result of each argument: a URL to get, `sts` or `instance`.
  static final class Program {
    private Program() {}

    static void main(String[] targets) {
      var route = S3Route.of(System.getenv());
      for (var target : targets) {
        try {
          System.out.println(result(route, target));
        } catch (IOException | RuntimeException failed) {
          System.out.println(failed.getMessage());
        }
        if (target.startsWith("http")) {
          System.out.println(route.note(URI.create(target)));
        }
      }
    }

    private static Object result(S3Route route, String target) throws IOException {
      if (target.equals("sts")) {
        return WebIdentityTokenFileCredentialsProvider.create().resolveCredentials().accessKeyId();
      } else if (target.equals("instance")) {
        return InstanceProfileCredentialsProvider.create().resolveCredentials().accessKeyId();
      }
      var get = SdkHttpRequest.builder().method(SdkHttpMethod.GET).uri(URI.create(target)).build();
      var request = HttpExecuteRequest.builder().request(get).build();
      return route.httpClient().prepareRequest(request).call().httpResponse().statusCode();
    }
  }

  /// @param settings variables and system properties, separated by blanks
  private String run(String settings, String... targets) throws Exception {
    var hosts =
        Files.writeString(
            directory.resolve("hosts"), "127.0.0.1 s3.corp.test sts.test metadata.test squid_1\n");
    var builder =
        new ProcessBuilder(
            ProcessHandle.current().info().command().orElseThrow(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Djdk.net.hosts.file=" + hosts);
    var environment = builder.environment();
    environment.clear();
    environment.put("CLASSPATH", System.getProperty("java.class.path"));
    environment.put("AWS_REGION", "us-east-1");
    environment.put("AWS_ROLE_ARN", "arn:aws:iam::1:role/backup");
    environment.put("AWS_WEB_IDENTITY_TOKEN_FILE", hosts.toString());
    environment.put("AWS_ENDPOINT_URL_STS", "http://sts.test:" + port);
    environment.put("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://metadata.test:" + port);
    for (var each : settings.split(" ", -1)) {
      if (each.startsWith("-D")) {
        builder.command().add(each);
      } else {
        environment.put(
            each.substring(0, each.indexOf('=')), each.substring(each.indexOf('=') + 1));
      }
    }
    builder.command().add(Program.class.getName());
    builder.command().addAll(List.of(targets));
    var process = builder.redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  @Test
  void the_properties_of_the_jvm_keep_working() throws Exception {
    proxy.refuseWith(403);
    assertThat(
            run(
                "-Dhttps.proxyHost=127.0.0.1 -Dhttps.proxyPort=" + proxy.port(),
                "https://s3.corp.test/"))
        .contains("403", "the proxy " + proxy.address());
  }

  @Test
  void sts_uses_the_proxy_and_exempt_hosts_and_metadata_do_not() throws Exception {
    proxy.requireLogin("ann:se@cret");
    var variables = "HTTP_PROXY=ann:se%40cret@squid_1:" + proxy.port() + " no_proxy=.corp.test";
    assertThat(run(variables, store, "sts", "instance"))
        .containsSubsequence("200\n", "of-sts", "of-instance");
    assertThat(proxy.requests()).singleElement().asString().startsWith("POST http://sts.test:");
  }

  @Test
  void a_tunnel_gets_the_login_and_a_rejected_one_is_not_repeated() throws Exception {
    proxy.requireLogin("ann:secret");
    proxy.refuseWith(502);
    assertThat(run("HTTPS_PROXY=http://ann:secret@" + proxy.address(), "https://s3.corp.test/"))
        .contains("502", "the proxy " + proxy.address() + " (from HTTPS_PROXY)")
        .doesNotContain("secret");
    assertThat(run("HTTPS_PROXY=http://ann:wrong@" + proxy.address(), "https://s3.corp.test/"))
        .contains("407");
    assertThat(proxy.requests()).hasSize(4);
  }

  @Test
  void a_failed_connection_of_sts_names_its_proxy() throws Exception {
    proxy.refuseWith(403);
    assertThat(run("AWS_ENDPOINT_URL_STS=https://sts.test https_proxy=" + proxy.address(), "sts"))
        .contains("sts.test", "403", "the proxy " + proxy.address() + " (from https_proxy)");
  }

  @Test
  void an_underscore_in_the_endpoint_is_named() {
    S3Route.checkEndpoint("http://minio:9000/a_b");
    assertThatThrownBy(() -> S3Route.checkEndpoint("minio_1:9000"))
        .isInstanceOf(BackupException.class)
        .hasMessageContaining("underscore in the host name minio_1");
  }
}
