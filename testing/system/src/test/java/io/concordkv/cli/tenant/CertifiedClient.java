package io.concordkv.cli.tenant;

import com.google.protobuf.ByteString;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.ClusterCertificates;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.tls.context.TlsContext;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// A client with one certificate, at one port on this machine.
record CertifiedClient(ClusterCertificates files, String name, int port) {
  CertifiedClient {
    var _ = files.settingsOf(name);
  }

  static CertifiedClient at(TestCluster cluster, int member, String name) {
    return new CertifiedClient(cluster.certificates(), name, cluster.clientPort(member));
  }

  Ran run(String line) {
    var words = new ArrayList<>(List.of(line.split(" ", -1)));
    words.addAll(
        List.of(
            "--endpoints=https://127.0.0.1:" + port,
            "--cacert=" + files.file("authority.pem"),
            "--cert=" + files.file(name + ".pem"),
            "--key=" + files.file(name + ".key"),
            "--dial-timeout=60s"));
    if (!line.contains("--command-timeout=")) {
      words.add("--command-timeout=60s");
    }
    return LocalCommand.run(words.toArray(String[]::new));
  }

  String ok(String line) {
    return run(line).succeeded().strip();
  }

  /// The value of the key `owner`, or the error.
  String owner() {
    var ran = run("get owner --print-value-only");
    return (ran.out() + ran.err()).strip();
  }

  private TlsContext tls() {
    return TlsContext.client(files.settingsOf(name), "127.0.0.1", true, _ -> {});
  }

  /// The caller shuts it down.
  ManagedChannel channel(String host) {
    return NettyChannelBuilder.forAddress("127.0.0.1", port)
        .overrideAuthority(host)
        .sslContext(tls())
        .build();
  }

  /// @param headers names and values
  static Channel with(Channel channel, String... headers) {
    var all = new Metadata();
    for (int i = 0; i < headers.length; i += 2) {
      all.put(Metadata.Key.of(headers[i], Metadata.ASCII_STRING_MARSHALLER), headers[i + 1]);
    }
    return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(all));
  }

  /// Puts a key by gRPC. Returns `OK`, or the error.
  String put(String host, String key, String... headers) {
    var channel = channel(host);
    try {
      var _ =
          KVGrpc.newBlockingStub(with(channel, headers))
              .withDeadlineAfter(60, TimeUnit.SECONDS)
              .put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
      return "OK";
    } catch (StatusRuntimeException e) {
      return e.getStatus().toString();
    } finally {
      channel.shutdownNow();
    }
  }

  /// The caller closes it.
  HttpClient http(HttpClient.Version version) {
    return HttpClient.newBuilder().version(version).sslContext(tls().java()).build();
  }

  /// Returns the status and the body. An empty `body` makes it a GET request.
  String request(HttpClient.Version version, String path, String body, String... headers)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
            .timeout(TestCluster.READY);
    if (headers.length > 0) {
      request.headers(headers);
    }
    if (!body.isEmpty()) {
      request.POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')));
    }
    try (var client = http(version)) {
      var response = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
      return response.statusCode() + " " + response.body();
    }
  }
}
