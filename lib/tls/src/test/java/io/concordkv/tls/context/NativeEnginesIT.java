package io.concordkv.tls.context;

import static io.concordkv.tls.context.DraftCertificate.authority;
import static io.concordkv.tls.context.DraftCertificate.leaf;
import static io.concordkv.tls.context.DraftCertificate.newKeys;
import static io.concordkv.tls.context.MemoryHandshake.ACCEPTED;
import static io.concordkv.tls.context.TestProvider.DEFAULT_SIGNATURES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.tls.TlsProtocols;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.DraftCertificate.Signed;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.X509Certificate;
import java.security.spec.RSAKeyGenParameterSpec;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.LongConsumer;
import javax.net.ssl.SSLEngine;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("smoke")
@EnabledOnOs(OS.LINUX)
final class NativeEnginesIT {
  private static final ByteBufAllocator MEMORY = ByteBufAllocator.DEFAULT;
  private static final Signed ROOT = authority("CN=root").selfSigned();
  private static final Signed USUAL = leaf("CN=usual").signedBy(ROOT);
  private static final Signed RSA = leaf("CN=rsa").keys(newKeys("RSA", 1024)).signedBy(ROOT);

  /// Its organization is invalid UTF-8.
  private static final String ODD_NAME = "CN=odd,O=#0c01ff";

  @AutoClose private final PipelineHandshake connections = new PipelineHandshake();
  private final List<String> log = new CopyOnWriteArrayList<>();
  private final MemoryHandshake files;

  NativeEnginesIT(@TempDir Path directory) {
    files = new MemoryHandshake(directory);
  }

  private TlsSettings of(Signed... chain) throws IOException {
    return files.presenting(chain).withAuthorities(files.file(ROOT.pem()));
  }

  private TlsContext server(TlsSettings settings) {
    return TlsContext.server(settings, true, _ -> {}).preferNative(DEFAULT_SIGNATURES, log::add);
  }

  private static TlsContext client(TlsSettings settings) {
    return TlsContext.client(settings, "", true, _ -> {});
  }

  private static TlsProtocols only(String version, String... suites) {
    return TlsProtocols.of(version, version, List.of(suites));
  }

  private static Signed unusual(String kind) {
    var draft =
        switch (kind) {
          case "EdDSA" -> leaf("CN=a").keys(newKeys(kind, 448));
          case "digitalSignature" ->
              leaf("CN=a").with(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyEncipherment));
          default -> leaf("CN=a").keys(withLargeExponent());
        };
    return draft.signedBy(ROOT);
  }

  /// BoringSSL rejects this key, and no rule predicts that.
  private static KeyPair withLargeExponent() {
    try {
      var generator = KeyPairGenerator.getInstance("RSA");
      generator.initialize(new RSAKeyGenParameterSpec(1024, BigInteger.valueOf((1L << 40) + 1)));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e);
    }
  }

  private static boolean servesNatively(TlsContext server, String address) {
    return ReferenceCountUtil.release(server.newEngine(MEMORY, address, 1));
  }

  private void assertConnects(TlsContext client, TlsContext server) {
    var outcome = connections.run(client, server);
    assertThat(List.of(outcome.client().verdict(), outcome.server().verdict()))
        .containsOnly(ACCEPTED);
  }

  /// Netty has no accessor for an engine's context.
  private static int contextReferences(SSLEngine engine) throws ReflectiveOperationException {
    var field = ReferenceCountedOpenSslEngine.class.getDeclaredField("parentContext");
    field.setAccessible(true);
    return ReferenceCountUtil.refCnt(field.get(engine));
  }

  @Test
  void a_context_is_freed_after_its_replacement_and_its_last_connection() throws Exception {
    var settings = of(USUAL);
    var server = server(settings);
    var client = client(of(RSA)).preferNative(DEFAULT_SIGNATURES, log::add);
    var first = connections.run(client, server);
    assertThat(contextReferences(first.client().handler().engine())).isZero();
    assertThat(contextReferences(first.server().handler().engine())).isOne();

    var open = server.newEngine(MEMORY);
    Files.writeString(Path.of(settings.certFile()), USUAL.pem() + ROOT.pem());
    var second = connections.run(client, server);
    assertThat(MemoryHandshake.run(client.newEngine(MEMORY), open)).isEqualTo(ACCEPTED);
    assertThat(contextReferences(open)).isZero();

    server.releaseNative();
    assertThat(contextReferences(second.server().handler().engine())).isZero();
    assertThat(log).containsExactly("provider=BoringSSL", "provider=BoringSSL");
  }

  @ParameterizedTest
  @EnumSource
  void both_sides_learn_why_a_certificate_is_rejected(TestProvider dialing) throws IOException {
    var server = server(of(USUAL));
    for (var bad : List.of(leaf("CN=a").expired().signedBy(ROOT), leaf("CN=a").selfSigned())) {
      var outcome = connections.run(dialing.select(client(of(bad))), server);
      assertThat(outcome.server().verdict()).startsWith("the certificate CN=a");
      assertThat(outcome.client().verdict()).contains("rejected the certificate of this side");
    }
    var distrusting = dialing.select(client(of(USUAL).withAuthorities(files.file(RSA.pem()))));
    var outcome = connections.run(distrusting, server);
    assertThat(outcome.client().verdict()).contains("unknown authority");
    assertThat(outcome.server().verdict()).contains("rejected the certificate of this side");
    assertThat(servesNatively(server, "127.0.0.1")).isTrue();
  }

  @Test
  void a_client_without_a_certificate_does_not_change_the_provider() throws IOException {
    var server = server(of(USUAL));
    var anonymous =
        client(TlsSettings.DEFAULT.withoutVerification()).preferNative(DEFAULT_SIGNATURES, _ -> {});
    var outcome = connections.run(anonymous, server);
    assertThat(outcome.server().verdict()).isEqualTo("the other side has no certificate");
    assertThat(outcome.client().verdict()).endsWith("(certificate required)");
    assertThat(servesNatively(server, "127.0.0.1")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(strings = {"EdDSA", "digitalSignature", "rejects the certificate"})
  void an_unusual_own_certificate_selects_the_jdk_until_it_is_replaced(String kind)
      throws IOException {
    var settings = of(unusual(kind));
    var server = server(settings);
    assertConnects(client(settings).preferNative(DEFAULT_SIGNATURES, log::add), server);
    assertThat(log).hasSize(2).allSatisfy(line -> assertThat(line).contains("provider=JDK", kind));
    Files.writeString(Path.of(settings.certFile()), USUAL.pem());
    Files.writeString(Path.of(settings.keyFile()), USUAL.keyPem());
    assertThat(servesNatively(server, "127.0.0.1")).isTrue();
  }

  @Test
  void an_authority_with_an_unusual_key_selects_the_jdk() throws IOException {
    var other = authority("CN=other").keys(newKeys("EdDSA", 448)).algorithm("Ed448").selfSigned();
    var server = server(of(USUAL).withAuthorities(files.file(ROOT.pem() + other.pem())));
    assertConnects(client(of(unusual("EdDSA"))), server);
  }

  @ParameterizedTest
  @ValueSource(strings = {"EdDSA", "digitalSignature", "exponent"})
  void a_failed_handshake_changes_nothing_and_is_explained(String kind) throws IOException {
    var server = server(of(USUAL));
    var client = client(of(unusual(kind)));
    for (int i = 0; i < 2; i++) {
      assertThat(connections.run(client, server).server().verdict()).isNotEqualTo(ACCEPTED);
      assertThat(servesNatively(server, "127.0.0.1")).isTrue();
    }
    assertThat(log.getLast()).contains("127.0.0.1", "digitalSignature", "noOpenSsl=true");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void only_the_own_files_select_the_provider(boolean likeGrpc) throws IOException {
    var server = server(of(unusual("EdDSA")));
    assertConnects(client(of(USUAL)), server);
    var client = client(of(USUAL)).preferNative(DEFAULT_SIGNATURES, log::add);
    Function<Channel, SslHandler> dial =
        likeGrpc ? _ -> new SslHandler(client.newEngine(MEMORY, "server", 1)) : client::handler;
    for (int i = 0; i < 2; i++) {
      assertThat(connections.run(dial, server::handler).client().isNative()).isTrue();
    }
    assertThat(log.getLast()).contains("noOpenSsl=true");
  }

  @Test
  void a_client_may_have_an_invalid_name() throws IOException {
    assertConnects(client(of(leaf(ODD_NAME).signedBy(ROOT))), server(of(USUAL)));
  }

  @Test
  void an_authority_that_boringssl_cannot_parse_selects_the_jdk() throws IOException {
    var odd = authority(ODD_NAME).selfSigned();
    var server = server(of(USUAL).withAuthorities(files.file(RSA.pem() + odd.pem() + ROOT.pem())));
    assertConnects(client(of(USUAL)), server);
    assertThat(log).singleElement().asString().contains("provider=JDK");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 7})
  void the_list_of_authorities_may_be_long(int count) throws IOException {
    var all = new StringBuilder(ROOT.pem());
    for (int i = 0; i < count; i++) {
      all.append(authority("DC=" + i + "a".repeat(10_000)).selfSigned().pem());
    }
    var server = server(of(USUAL).withAuthorities(files.file(all.toString())));
    for (var provider : TestProvider.values()) {
      assertConnects(provider.select(client(of(USUAL))), server);
    }
    assertThat(log).containsExactly("provider=BoringSSL");
  }

  @ParameterizedTest
  @EnumSource
  void chains_have_the_same_limits(TestProvider provider) throws IOException {
    var server = provider.select(TlsContext.server(of(USUAL), true, _ -> {}));
    assertConnects(client(of(Collections.nCopies(8, USUAL).toArray(Signed[]::new))), server);
    var tooLong = client(of(Collections.nCopies(9, USUAL).toArray(Signed[]::new)));
    assertThat(connections.run(tooLong, server).server().verdict()).contains("chain length");
    var tooLarge = client(of(leaf("DC=" + "a".repeat(33_000)).signedBy(ROOT)));
    assertThat(connections.run(tooLarge, server).server().verdict()).contains("size");
  }

  @ParameterizedTest
  @EnumSource
  void a_server_can_decline_http2(TestProvider provider) throws IOException {
    var server = provider.select(TlsContext.server(of(USUAL), true, _ -> {}));
    var client = provider.select(client(of(USUAL)));
    for (boolean http2 : List.of(true, false, true)) {
      var end = connections.run(client::handler, each -> server.handler(each, http2)).client();
      assertThat(end.verdict()).isEqualTo(ACCEPTED);
      assertThat(end.handler().applicationProtocol()).isEqualTo(http2 ? "h2" : null);
    }
  }

  @ParameterizedTest
  @EnumSource
  void only_the_configured_versions_and_suites_are_accepted(TestProvider provider)
      throws IOException {
    var settings = of(RSA).withProtocols(only("TLS1.2", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"));
    var server = provider.select(TlsContext.server(settings, true, _ -> {}));
    assertConnects(client(settings), server);
    assertThat(connections.run(client(of(RSA)), server).server().verdict())
        .contains("no cipher suites in common");
    assertThat(
            connections
                .run(client(of(RSA).withProtocols(only("TLS1.3"))), server)
                .client()
                .verdict())
        .contains("protocol version");
    assertThat(servesNatively(server, "127.0.0.1")).isEqualTo(provider == TestProvider.BORINGSSL);
  }

  @Test
  void the_default_suites_of_tls_12_are_those_of_the_jdk() throws IOException {
    var server = server(of(RSA));
    var engine = server.newEngine(MEMORY);
    assertThat(engine.getEnabledCipherSuites())
        .filteredOn(suite -> suite.contains("_WITH_"))
        .hasSameElementsAs(
            server.cipherSuites().stream().filter(suite -> suite.contains("_WITH_")).toList());
    assertThat(ReferenceCountUtil.release(engine)).isTrue();
  }

  @Test
  void a_suite_that_boringssl_lacks_selects_the_jdk() throws IOException {
    var suite = "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384";
    var both = only("TLS1.2", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", suite);
    assertConnects(
        client(of(RSA).withProtocols(only("TLS1.2", suite))), server(of(RSA).withProtocols(both)));
    assertThat(log).singleElement().asString().contains("provider=JDK", suite);
  }

  @Test
  void a_curve_that_the_jdk_lacks_stays_rejected() throws GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance("EC", new BouncyCastleProvider());
    generator.initialize(224);
    var weak = leaf("CN=a").keys(generator.generateKeyPair()).signedBy(ROOT);
    X509Certificate[] chain = {
      IssuedCertificate.parse("", weak.pem(), ROOT.keyPem()).certificate()
    };
    assertThatThrownBy(
            () -> new NativePeerCheck(PeerCheck.UNVERIFIED).checkServerTrusted(chain, ""))
        .hasMessageContaining("too weak");
  }

  @Test
  void a_failure_to_set_the_signature_algorithms_selects_the_jdk() throws IOException {
    LongConsumer failing =
        _ -> {
          throw new IllegalStateException("no function");
        };
    assertConnects(
        client(TlsSettings.DEFAULT.withoutVerification()).preferNative(failing, log::add),
        TlsContext.server(of(USUAL), false, _ -> {}).preferNative(failing, log::add));
    assertThat(log).hasSize(2).containsOnly("provider=JDK reason=\"no function\"");
  }
}
