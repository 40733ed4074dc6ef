package io.concordkv.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.HashSet;
import org.junit.jupiter.api.Test;

final class PortBlocksTest {
  @Test
  void two_owners_never_get_the_same_port() throws IOException {
    try (var one = new PortBlocks(7);
        var other = new PortBlocks(7)) {
      var ports = new HashSet<Integer>();
      for (int i = 0; i < 50; i++) {
        ports.addAll(one.free(6));
        ports.addAll(other.free(6));
      }
      assertThat(ports).hasSize(600);
    }
  }

  @Test
  void an_owner_uses_its_ports_again_except_for_busy_ones() throws IOException {
    try (var blocks = new PortBlocks(7);
        var busy =
            new ServerSocket(blocks.free(1).getFirst(), 1, InetAddress.getLoopbackAddress())) {
      var ports = new HashSet<Integer>();
      for (int i = 0; i < 300; i++) {
        ports.addAll(blocks.free(10));
      }
      assertThat(ports).hasSizeBetween(900, 1000).doesNotContain(busy.getLocalPort());
    }
  }

  @Test
  void a_large_request_gets_different_ports() throws IOException {
    try (var blocks = new PortBlocks(7)) {
      assertThat(blocks.free(1200)).hasSize(1200).doesNotHaveDuplicates();
    }
  }
}
