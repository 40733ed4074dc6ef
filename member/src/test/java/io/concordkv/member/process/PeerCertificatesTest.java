package io.concordkv.member.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.member.config.ServerSettings;
import io.concordkv.member.options.ServerOptions;
import io.concordkv.tls.context.IssuedCertificate;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PeerCertificatesTest {
  @TempDir Path directory;

  private List<String> flags(String files) throws IOException {
    var now = Instant.now();
    var issued =
        IssuedCertificate.issue(
            new IssuedCertificate.Request(
                "member", "test", List.of("127.0.0.1"), now, now.plus(Duration.ofHours(1)), true),
            null);
    var certificate = Files.writeString(directory.resolve("cert.pem"), issued.pem());
    var key = Files.writeString(directory.resolve("key.pem"), issued.keyPem());
    var flags = new ArrayList<>(List.of("--data-dir=" + directory.resolve("data")));
    if (files.contains("certificate")) {
      flags.addAll(List.of("--peer-cert-file=" + certificate, "--peer-key-file=" + key));
    }
    if (files.contains("authority")) {
      flags.add("--peer-trusted-ca-file=" + certificate);
    }
    if (files.contains("automatic")) {
      flags.add("--peer-auto-tls");
    }
    return flags;
  }

  /// The peer has connected to the first of the `ports`.
  @ParameterizedTest
  @CsvSource({
    "http, none, http, true",
    "http, none, https, true",
    "http, certificate authority, https, false",
    "http https, certificate authority, https, false",
    "http https, certificate authority, http, true",
    "http https, automatic, https, false",
    "https http, certificate authority, https, true",
    "https, certificate, https, false",
    "https, automatic, https, true"
  })
  void the_reverse_direction_is_as_secure_as_a_dial_that_this_member_could_make(
      String ports, String files, String peerScheme, boolean permitted) throws IOException {
    var urls = new ArrayList<String>();
    for (var scheme : ports.split(" ", -1)) {
      urls.add(scheme + "://127.0.0.1:" + (2380 + urls.size()));
    }
    var flags = flags(files);
    flags.add("--listen-peer-urls=" + String.join(",", urls));
    var tls =
        PeerCertificates.of(ServerOptions.of(ServerSettings.of(flags, Map.of(), List.of()), ""));
    tls.members(List.of(peerScheme + "://peer:2380"));

    var peer = List.of(InetSocketAddress.createUnresolved("peer", 2380));
    assertThat(
            tls.permitsReverse(new InetSocketAddress(InetAddress.getLoopbackAddress(), 2380), peer))
        .isEqualTo(permitted);
  }
}
