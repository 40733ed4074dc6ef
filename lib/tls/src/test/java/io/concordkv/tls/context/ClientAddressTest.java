package io.concordkv.tls.context;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClientAddressTest {
  private static final String POD = "concord-0.concord-members.default.svc.cluster.local.";

  @ParameterizedTest
  @CsvSource({
    "*.default.svc.cluster.local, true",
    "*.concord-members.default.svc.cluster.local, true",
    "Concord-0.concord-members.default.svc.cluster.local, true",
    "*.concord-members, false",
    "*.fault.svc.cluster.local, false",
    "default.svc.cluster.local, false",
    "*., false",
  })
  void a_wildcard_covers_reverse_names_of_any_depth(String name, boolean covered) {
    assertThat(ClientAddress.coversAny(List.of(name), List.of("other", POD))).isEqualTo(covered);
  }

  @Test
  void a_wildcard_of_a_server_covers_one_label() {
    var names = new CertificateNames(List.of("*.default.svc.cluster.local"), List.of());
    assertThat(names.match(POD)).isFalse();
    assertThat(names.match("concord.default.svc.cluster.local")).isTrue();
  }

  @Test
  void an_address_has_all_its_names_in_the_hosts_file(@TempDir Path directory) throws IOException {
    var hosts =
        Files.writeString(
            directory.resolve("hosts"),
            "# 10.0.0.1 old\n\n10.0.0.1\ta b # c\r\n10.0.0.11 d\n 10.0.0.1 e\n");
    assertThat(ReverseNames.inFile(hosts, InetAddress.ofLiteral("10.0.0.1")))
        .containsExactly("a", "b", "e");
  }

  @Test
  void pointer_records_have_the_address_in_reverse() {
    assertThat(ReverseNames.pointer(InetAddress.ofLiteral("10.0.200.1")))
        .isEqualTo("1.200.0.10.in-addr.arpa");
    assertThat(ReverseNames.pointer(InetAddress.ofLiteral("fd00::1a")))
        .isEqualTo("a.1." + "0.".repeat(28) + "d.f.ip6.arpa");
  }
}
