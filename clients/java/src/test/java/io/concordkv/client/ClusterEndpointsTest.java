package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.connect.ProxyRule;
import io.concordkv.client.site.PrimaryGenerations;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.tls.TlsContext;
import io.concordkv.tls.TlsSettings;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClusterEndpointsTest {
  /// It gets no call, so it never connects.
  private final ManagedChannel idle =
      NettyChannelBuilder.forAddress("127.0.0.1", 1).usePlaintext().build();

  @AfterEach
  void close() {
    idle.shutdownNow();
  }

  private List<String> followed(String given, String... listed) {
    var endpoints =
        new ClusterEndpoints(
            List.of(Endpoint.parse(given)),
            each ->
                new MemberConnection(
                    each,
                    slots -> idle,
                    each.secure(false)
                        ? TlsContext.client(
                            TlsSettings.DEFAULT.withoutVerification(), "", true, ignored -> {})
                        : null,
                    ProxyRule.DEFAULT,
                    Duration.ofSeconds(1),
                    new PrimaryGenerations()));
    endpoints.follow(List.of(Member.newBuilder().addAllClientURLs(List.of(listed)).build()));
    return endpoints.order().stream().map(member -> member.endpoint().text()).toList();
  }

  @Test
  void a_client_with_tls_learns_no_plain_url() {
    assertThat(followed("https://a.example:1", "http://b.example:1", "https://c.example:1"))
        .containsExactly("https://a.example:1", "https://c.example:1");
  }

  @Test
  void urls_that_would_lead_to_the_machine_of_the_client_are_left_out() {
    assertThat(
            followed(
                "a.example:1",
                "http://localhost:1",
                "http://127.0.0.2:1",
                "http://[::1]:1",
                "http://0.0.0.0:1",
                "http://[::]:1",
                "unix://socket",
                "ftp://b.example"))
        .containsExactly("a.example:1");
    assertThat(followed("localhost:1", "http://127.0.0.1:2")).hasSize(2);
  }

  @Test
  void a_given_endpoint_is_not_added_again() {
    assertThat(followed("A.example:1", "http://a.example:1")).containsExactly("A.example:1");
  }

  @Test
  void the_text_of_the_options_has_no_password_of_the_proxy() {
    assertThat(
            ClientOptions.of("a.example")
                .withProxy(" HTTP://ann:secret@proxy.example:3128/ ")
                .toString())
        .contains("http://proxy.example:3128")
        .doesNotContain("secret");
  }
}
