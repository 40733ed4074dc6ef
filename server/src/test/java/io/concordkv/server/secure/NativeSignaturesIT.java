package io.concordkv.server.secure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.concordkv.edge.secure.NativeSignatures;
import io.concordkv.tls.TlsProtocols;
import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.IssuedCertificate;
import io.concordkv.tls.context.TlsContext;
import io.concordkv.tls.context.TlsFailure;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("smoke")
@EnabledOnOs(OS.LINUX)
final class NativeSignaturesIT {
  private static final IssuedCertificate ROOT = IssuedCertificate.issue(request("root"), null);

  /// The list in a certificate request, with its length. The codes of SHA-1 are 0201 and 0203.
  private static final String ACCEPTED_SCHEMES =
      "0014" + "0403050306030807080408050806040105010601";

  private final List<String> log = new ArrayList<>();
  private final List<EmbeddedChannel> channels = new ArrayList<>();
  private final Path directory;

  NativeSignaturesIT(@TempDir Path directory) {
    this.directory = directory;
  }

  @AfterEach
  void close() {
    channels.forEach(EmbeddedChannel::finishAndReleaseAll);
  }

  private static IssuedCertificate.Request request(String name) {
    var now = Instant.now();
    return new IssuedCertificate.Request(
        name,
        "test",
        List.of("localhost"),
        now.minusSeconds(3600),
        now.plusSeconds(3600),
        name.equals("root"));
  }

  private String file(String text) throws IOException {
    return Files.writeString(Files.createTempFile(directory, "", ".pem"), text).toString();
  }

  private TlsSettings settings(String type, int bits) throws IOException, GeneralSecurityException {
    var generator = KeyPairGenerator.getInstance(type);
    generator.initialize(bits);
    var issued = IssuedCertificate.issue(request("leaf"), generator.generateKeyPair(), ROOT);
    return TlsSettings.DEFAULT
        .withCertificate(file(issued.pem()), file(issued.keyPem()))
        .withAuthorities(file(ROOT.pem()));
  }

  private TlsContext boring(TlsContext context) {
    return context.preferNative(NativeSignatures::configure, log::add);
  }

  private EmbeddedChannel open(TlsContext context) {
    channels.add(new EmbeddedChannel(context.newHandler(ByteBufAllocator.DEFAULT)));
    return channels.getLast();
  }

  private void assertConnects(TlsContext client, TlsContext server) {
    var ends = List.of(open(client), open(server));
    for (int flight = 0; flight < 6; flight++) {
      var sent = ends.get(flight % 2).outboundMessages();
      while (!sent.isEmpty()) {
        ends.get(1 - flight % 2).writeInbound(sent.remove());
      }
    }
    assertThat(ends)
        .allMatch(end -> end.pipeline().get(SslHandler.class).handshakeFuture().isSuccess());
    server.releaseNative();
  }

  @ParameterizedTest
  @CsvSource({"EdDSA, 255", "EC, 521", "EC, 384", "RSA, 1024"})
  void the_first_handshake_succeeds_with_this_key_on_the_other_side(String type, int bits)
      throws Exception {
    var other = settings(type, bits);
    for (var version : List.of("TLS1.2", "TLS1.3")) {
      var own = settings("EC", 256).withProtocols(TlsProtocols.of(version, version, List.of()));
      assertConnects(
          TlsContext.client(other, "", true, log::add),
          boring(TlsContext.server(own, true, log::add)));
      assertConnects(
          boring(TlsContext.client(own, "", true, log::add)),
          TlsContext.server(other, true, log::add));
    }
    assertThat(log).containsOnly("provider=BoringSSL");
  }

  @ParameterizedTest
  @CsvSource({"EdDSA, 255, provider=JDK", "EC, 521, provider=BoringSSL"})
  void members_connect_with_this_key(String type, int bits, String provider) throws Exception {
    var own = settings(type, bits);
    assertConnects(
        boring(TlsContext.client(own, "", true, log::add)),
        boring(TlsContext.server(own, true, log::add)));
    assertThat(log).hasSize(2).allMatch(line -> line.startsWith(provider));
  }

  @ParameterizedTest
  @CsvSource({"0401, true", "0804, true", "0201, false"})
  void a_server_neither_signs_with_sha1_nor_offers_it(String scheme, boolean signs)
      throws Exception {
    var server = boring(TlsContext.server(settings("RSA", 1024), true, log::add));
    var channel = open(server);
    // A ClientHello of TLS 1.2 with ECDHE_RSA, P-256 and one signature scheme.
    var hello =
        "160303003f0100003b0303"
            + "00".repeat(32)
            + "000002c02f01000010000a000400020017000d00040002"
            + scheme;
    var bytes = Unpooled.wrappedBuffer(HexFormat.of().parseHex(hello));
    var failure = catchThrowable(() -> channel.writeInbound(bytes));
    if (signs) {
      assertThat(ByteBufUtil.hexDump((ByteBuf) channel.outboundMessages().element()))
          .contains(ACCEPTED_SCHEMES);
    } else {
      assertThat(TlsFailure.reason(failure)).contains("common");
    }
    server.releaseNative();
  }
}
