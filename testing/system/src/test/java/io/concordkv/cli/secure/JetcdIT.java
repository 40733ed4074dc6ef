package io.concordkv.cli.secure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.cluster.Eventually;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchEvent;
import io.grpc.netty.GrpcSslContexts;
import java.io.File;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Runs jetcd, the Java client of etcd, with certificates and a user against this server.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class JetcdIT {
  @RegisterExtension static final SharedCluster CLUSTER = new SharedCluster(true);

  private @Nullable Client connected;

  @BeforeAll
  void connect() throws SSLException {
    var servers = CLUSTER.servers();
    var tls =
        GrpcSslContexts.forClient()
            .trustManager(new File(servers.certificates().file("authority.pem")))
            .keyManager(
                new File(servers.certificates().file("client.pem")),
                new File(servers.certificates().file("client.key")))
            .build();
    connected =
        withUser(Client.builder())
            .endpoints(servers.endpoints().split(","))
            .sslContext(tls)
            .build();
  }

  private static ClientBuilder withUser(ClientBuilder builder) {
    return builder.user(bytes(SharedCluster.USER)).password(bytes(SharedCluster.PASSWORD));
  }

  @AfterAll
  void disconnect() {
    if (connected != null) {
      connected.close();
    }
  }

  private Client client() {
    return Objects.requireNonNull(connected);
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static <A> A await(CompletableFuture<A> future) {
    return future.orTimeout(20, TimeUnit.SECONDS).join();
  }

  private long put(String key, String value) {
    return await(client().getKVClient().put(bytes(key), bytes(value))).getHeader().getRevision();
  }

  @Test
  void a_user_needs_no_certificate_on_a_port_without_tls() {
    put("plain", "1");
    try (var plain = withUser(Client.builder()).endpoints(CLUSTER.servers().plainUrl(0)).build()) {
      var answer = await(plain.getKVClient().get(bytes("plain")));
      assertThat(answer.getKvs().getFirst().getValue()).isEqualTo(bytes("1"));
    }
    try (var anonymous = Client.builder().endpoints(CLUSTER.servers().plainUrl(0)).build()) {
      assertThatThrownBy(() -> await(anonymous.getKVClient().get(bytes("plain"))))
          .hasMessageContaining("user name is empty");
    }
  }

  @Test
  void a_lock_goes_to_the_next_client() {
    var first = await(client().getLeaseClient().grant(60)).getID();
    var second = await(client().getLeaseClient().grant(60)).getID();
    var held = await(client().getLockClient().lock(bytes("jobs"), first)).getKey();
    var waiting = client().getLockClient().lock(bytes("jobs"), second);
    assertThat(await(client().getKVClient().get(held)).getCount()).isEqualTo(1);
    await(client().getLockClient().unlock(held));
    assertThat(await(waiting).getKey()).isNotEqualTo(held);
    // Other tests use this cluster and the same lock.
    await(client().getLeaseClient().revoke(second));
  }

  @Test
  void reads_at_a_revision() {
    var revision = put("rev", "one");
    put("rev", "two");
    var then =
        await(
            client()
                .getKVClient()
                .get(bytes("rev"), GetOption.builder().withRevision(revision).build()));
    var now = await(client().getKVClient().get(bytes("rev")));
    assertThat(then.getKvs().getFirst().getValue()).isEqualTo(bytes("one"));
    assertThat(now.getKvs().getFirst().getValue()).isEqualTo(bytes("two"));
    assertThat(now.getKvs().getFirst().getVersion()).isEqualTo(2);
  }

  @Test
  void reads_ranges() {
    IntStream.range(0, 5).forEach(i -> put("limited/" + i, "v" + i));
    var answer =
        await(
            client()
                .getKVClient()
                .get(bytes("limited/"), GetOption.builder().isPrefix(true).withLimit(3).build()));
    assertThat(answer.getCount()).isEqualTo(5);
    assertThat(answer.isMore()).isTrue();
    assertThat(answer.getKvs()).hasSize(3);
  }

  @Test
  void commits_guarded_transactions() {
    put("txn", "1");
    var answer =
        await(
            client()
                .getKVClient()
                .txn()
                .If(new Cmp(bytes("txn"), Cmp.Op.EQUAL, CmpTarget.value(bytes("1"))))
                .Then(Op.put(bytes("txn"), bytes("2"), PutOption.DEFAULT))
                .Else(Op.get(bytes("txn"), GetOption.DEFAULT))
                .commit());
    assertThat(answer.isSucceeded()).isTrue();
    assertThat(answer.getPutResponses()).hasSize(1);
  }

  @Test
  void watches_from_an_old_revision() throws InterruptedException {
    var revision = put("watch", "1");
    put("watch", "2");
    await(client().getKVClient().delete(bytes("watch")));
    var events = new LinkedBlockingQueue<WatchEvent>();
    var option = WatchOption.builder().withRevision(revision).withPrevKV(true).build();
    try (var _ =
        client()
            .getWatchClient()
            .watch(bytes("watch"), option, answer -> events.addAll(answer.getEvents()))) {
      assertThat(next(events).getKeyValue().getValue()).isEqualTo(bytes("1"));
      assertThat(next(events).getKeyValue().getValue()).isEqualTo(bytes("2"));
      var deleted = next(events);
      assertThat(deleted.getEventType()).isEqualTo(WatchEvent.EventType.DELETE);
      assertThat(deleted.getPrevKV().getValue()).isEqualTo(bytes("2"));
      put("watch", "3");
      assertThat(next(events).getKeyValue().getValue()).isEqualTo(bytes("3"));
    }
  }

  private static WatchEvent next(LinkedBlockingQueue<WatchEvent> events)
      throws InterruptedException {
    return Objects.requireNonNull(events.poll(20, TimeUnit.SECONDS), "received no event");
  }

  @Test
  void keys_expire_with_their_lease() {
    var lease = await(client().getLeaseClient().grant(2)).getID();
    await(
        client()
            .getKVClient()
            .put(bytes("leased"), bytes("v"), PutOption.builder().withLeaseId(lease).build()));
    assertThat(await(client().getLeaseClient().keepAliveOnce(lease)).getTTL()).isEqualTo(2);
    Eventually.holds(
        "the key expires with its lease",
        Duration.ofSeconds(20),
        () -> await(client().getKVClient().get(bytes("leased"))).getCount() == 0);
  }

  @Test
  void a_compacted_revision_cannot_be_read() {
    put("compact", "1");
    var revision = put("compact", "2");
    await(client().getKVClient().compact(revision));
    var early = GetOption.builder().withRevision(revision - 1).build();
    assertThatThrownBy(() -> await(client().getKVClient().get(bytes("compact"), early)))
        .hasMessageContaining("required revision has been compacted");
  }
}
