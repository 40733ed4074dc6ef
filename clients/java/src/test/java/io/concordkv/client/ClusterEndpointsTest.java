package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.internal.site.PrimaryGenerations;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.TlsContext;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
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

  private ClusterEndpoints endpoints(String given) {
    return new ClusterEndpoints(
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
                new PrimaryGenerations(),
                false));
  }

  private List<String> followed(String given, String... listed) {
    var endpoints = endpoints(given);
    endpoints.follow(List.of(Member.newBuilder().addAllClientURLs(List.of(listed)).build()));
    return texts(endpoints.order());
  }

  private static List<String> texts(List<MemberConnection> members) {
    return members.stream().map(member -> member.endpoint().text()).toList();
  }

  @Test
  void an_endpoint_keeps_no_password() {
    assertThat(Endpoint.parse("https://ann:p@ss@a.example:1/x@y"))
        .isEqualTo(new Endpoint("a.example", 1, "https://a.example:1/x@y"));
    assertThat(Endpoint.parse("ann:secret@a.example").text()).isEqualTo("a.example");
    assertThat(Endpoint.parse("unix:///run/a@b").host()).isEqualTo("/run/a@b");
  }

  @Test
  void random_changes_rotate_the_endpoints_as_a_ring() {
    var urls = List.of("http://a.example:1", "http://b.example:1", "http://c.example:1");
    for (int seed = 1; seed <= 50; seed++) {
      var random = new SplittableRandom(seed);
      var endpoints = endpoints(urls.get(0));
      var ring = new ArrayList<>(urls.subList(0, 1));
      for (int step = 0; step < 30; step++) {
        int chosen = random.nextInt(ring.size());
        int action = random.nextInt(3);
        int turns = 0;
        if (action == 0) {
          endpoints.prefer(endpoints.order().get(chosen));
          turns = chosen;
        } else if (action == 1) {
          endpoints.moveOnFrom(endpoints.order().get(chosen));
          turns = chosen == 0 ? 1 : 0;
        } else {
          var members = new ArrayList<Member>();
          var voters = new ArrayList<>(urls.subList(0, 1));
          for (int left = random.nextInt(5); left > 0; left--) {
            var url = urls.get(random.nextInt(urls.size()));
            boolean learner = random.nextInt(4) == 0;
            members.add(Member.newBuilder().addClientURLs(url).setIsLearner(learner).build());
            if (!learner) {
              voters.add(url);
            }
          }
          var dropped = ring.stream().filter(url -> !voters.contains(url)).toList();
          assertThat(texts(endpoints.follow(members))).as("seed %d", seed).isEqualTo(dropped);
          ring.removeAll(dropped);
          ring.addAll(voters.stream().distinct().filter(url -> !ring.contains(url)).toList());
        }
        for (; turns > 0; turns--) {
          ring.add(ring.remove(0));
        }
        assertThat(texts(endpoints.order())).as("seed %d, step %d", seed, step).isEqualTo(ring);
      }
    }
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
