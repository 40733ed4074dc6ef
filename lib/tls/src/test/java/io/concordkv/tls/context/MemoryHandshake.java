package io.concordkv.tls.context;

import io.concordkv.tls.TlsSettings;
import io.concordkv.tls.context.DraftCertificate.Signed;
import io.netty.buffer.ByteBufAllocator;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/// Runs TLS handshakes without sockets.
final class MemoryHandshake {
  static final String ACCEPTED = "accepted";

  /// More than the records of any handshake.
  private static final int STEPS = 40;

  private static final int BUFFER_BYTES = 1 << 17;

  private final Path directory;
  private final TestProvider provider;

  MemoryHandshake(Path directory) {
    this(directory, TestProvider.JDK);
  }

  MemoryHandshake(Path directory, TestProvider provider) {
    this.provider = provider;
    this.directory = directory;
  }

  String file(String content) throws IOException {
    return Files.writeString(Files.createTempFile(directory, "", ".pem"), content).toString();
  }

  private String file(List<Signed> certificates) throws IOException {
    return file(certificates.stream().map(Signed::pem).collect(Collectors.joining()));
  }

  TlsSettings presenting(Signed... chain) throws IOException {
    return TlsSettings.DEFAULT.withCertificate(file(List.of(chain)), file(chain[0].keyPem()));
  }

  /// Returns the verdict of a server about a client.
  String ofClient(List<Signed> trusted, Signed... chain) throws IOException {
    var own = presenting(DraftCertificate.leaf("CN=server").selfSigned());
    return run(
        provider.select(
            TlsContext.client(presenting(chain).withoutVerification(), "", false, _ -> {})),
        provider.select(TlsContext.server(own.withAuthorities(file(trusted)), true, _ -> {})));
  }

  /// Returns the verdict of a client about a server.
  ///
  /// @param host empty: any
  String ofServer(String host, List<Signed> trusted, Signed... chain) throws IOException {
    return run(
        provider.select(
            TlsContext.client(
                TlsSettings.DEFAULT.withAuthorities(file(trusted)), host, false, _ -> {})),
        provider.select(TlsContext.server(presenting(chain), false, _ -> {})));
  }

  static String run(TlsContext client, TlsContext server) {
    return run(
        client.newEngine(ByteBufAllocator.DEFAULT, "server", 1),
        server.newEngine(ByteBufAllocator.DEFAULT, "127.0.0.1", 2));
  }

  /// Returns [#ACCEPTED], or the reason of the first side that fails. Releases the engines.
  static String run(SSLEngine client, SSLEngine server) {
    var toServer = ByteBuffer.allocate(BUFFER_BYTES);
    var toClient = ByteBuffer.allocate(BUFFER_BYTES);
    var received = ByteBuffer.allocate(BUFFER_BYTES);
    var greeting = ByteBuffer.allocate(1);
    try {
      for (int i = 0; i < STEPS; i++) {
        step(client, greeting, toServer, toClient, received);
        step(server, ByteBuffer.allocate(0), toClient, toServer, received);
      }
      return received.position() == 1 ? ACCEPTED : "the handshake has not ended";
    } catch (SSLException e) {
      return TlsFailure.reason(e);
    } finally {
      ReferenceCountUtil.release(client);
      ReferenceCountUtil.release(server);
    }
  }

  private static void step(
      SSLEngine engine, ByteBuffer data, ByteBuffer out, ByteBuffer in, ByteBuffer received)
      throws SSLException {
    engine.wrap(data, out);
    engine.unwrap(in.flip(), received);
    in.compact();
    for (var task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
      task.run();
    }
    // BoringSSL throws only after it has written its alert.
    engine.wrap(data, out);
    engine.wrap(data, out);
  }
}
