package io.concordkv.tls.context;

import io.concordkv.tls.TlsException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/// A certificate that a server made and signed itself, in the files `cert.pem` and `key.pem`.
public record SelfSigned(Path certFile, Path keyFile) {
  private static final Duration YEAR = Duration.ofDays(365);

  /// Returns the certificate in `directory`. Makes a new one if there is none or if it has expired.
  ///
  /// @throws TlsException if the files cannot be written
  public static SelfSigned in(Path directory, List<String> hosts, int validityYears) {
    var own =
        new SelfSigned(
            directory.toAbsolutePath().resolve("cert.pem"),
            directory.toAbsolutePath().resolve("key.pem"));
    if (!own.isValid()) {
      var now = Instant.now();
      var issued =
          IssuedCertificate.issue(
              new IssuedCertificate.Request(
                  "", "etcd", hosts, now, now.plus(YEAR.multipliedBy(validityYears)), true),
              null);
      own.write(directory, issued);
    }
    return own;
  }

  private boolean isValid() {
    if (!Files.exists(certFile) || !Files.exists(keyFile)) {
      return false;
    }
    var certificate = CertificateFile.parse(PemFile.read(certFile.toString())).get(0);
    return certificate.getNotAfter().toInstant().isAfter(Instant.now());
  }

  private void write(Path directory, IssuedCertificate issued) {
    try {
      Files.createDirectories(directory);
      Files.deleteIfExists(keyFile);
      boolean posix = keyFile.getFileSystem().supportedFileAttributeViews().contains("posix");
      if (posix) {
        Files.createFile(
            keyFile,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
      }
      Files.write(
          keyFile, issued.keyPem().getBytes(StandardCharsets.US_ASCII), StandardOpenOption.CREATE);
      Files.writeString(certFile, issued.pem());
    } catch (IOException e) {
      throw new TlsException(
          "cannot write the certificate of this server to %s: %s"
              .formatted(directory, e.getMessage()),
          e);
    }
  }
}
