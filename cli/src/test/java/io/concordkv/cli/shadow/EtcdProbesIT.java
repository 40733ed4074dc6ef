package io.concordkv.cli.shadow;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.member.discovery.NameCaches;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.StatusResponse;
import io.concordkv.shadow.EtcdAccess;
import io.concordkv.transport.LoopbackPorts;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Java fixes its resolver at the first lookup, so the test needs a process of its own. That
/// resolver reads a file, and fails if the file is missing.
final class EtcdProbesIT {
  private static final String HOSTS = "jdk.net.hosts.file";

  static void main(String[] ports) throws IOException, InterruptedException {
    NameCaches.disable();
    var hosts = Path.of(System.getProperty(HOSTS));
    var address =
        new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), Integer.parseInt(ports[0]));
    var url = "http://etcd:" + address.getPort();
    var etcd = NettyServerBuilder.forAddress(address).addService(status()).build().start();
    try (var probes = new EtcdProbes(null)) {
      report("resolver fails", probes, url);
      Files.writeString(hosts, "127.0.0.1 etcd");
      // A call can time out while the process still loads its classes.
      while (probes.probe(url).reach() != EtcdAccess.Reach.IDENTIFIED) {
        System.out.println("not identified yet");
      }
      etcd.shutdownNow().awaitTermination();
      Files.writeString(hosts, "");
      // The client of the last probe may still know the address.
      report("connection lost", probes, url);
      try (var _ = new ServerSocket(address.getPort(), 1, address.getAddress())) {
        report("name gone, address open", probes, url);
      }
      report("name gone", probes, url);
      Files.delete(hosts);
      report("resolver fails again", probes, url);
      Files.writeString(hosts, "127.0.0.1 etcd");
      report("stopped", probes, url);
      System.setProperty("https.proxyHost", "127.0.0.1");
      System.setProperty("https.proxyPort", ports[1]);
      report("proxy refuses", probes, url);
    }
  }

  private static ServerServiceDefinition status() {
    return ServerServiceDefinition.builder(MaintenanceGrpc.SERVICE_NAME)
        .addMethod(
            MaintenanceGrpc.getStatusMethod(),
            ServerCalls.asyncUnaryCall((_, response) -> {
              response.onNext(StatusResponse.getDefaultInstance());
              response.onCompleted();
            }))
        .build();
  }

  private static void report(String situation, EtcdProbes probes, String url) {
    System.out.println(situation + ": " + probes.probe(url).reach());
  }

  @Test
  void only_a_refusal_or_a_missing_name_counts_as_a_stop(@TempDir Path directory)
      throws IOException {
    var ports = LoopbackPorts.free(2);
    var process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-D" + HOSTS + "=" + directory.resolve("hosts"),
                "-cp",
                System.getProperty("java.class.path"),
                EtcdProbesIT.class.getName(),
                ports.getFirst().toString(),
                ports.getLast().toString())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8).lines())
        .containsSubsequence(
            "resolver fails: SILENT",
            "name gone, address open: SILENT",
            "name gone: REFUSED",
            "resolver fails again: SILENT",
            "stopped: REFUSED",
            "proxy refuses: SILENT");
  }
}
