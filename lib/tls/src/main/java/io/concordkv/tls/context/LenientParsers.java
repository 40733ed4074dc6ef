package io.concordkv.tls.context;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.GeneralSecurityException;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPath;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;

/// Makes the handshake of the JDK accept input that Go accepts. The JDK has no setting for a single
/// context, so both changes hold for the whole process. A client is a part of another program, and
/// makes them only if they are needed.
final class LenientParsers {
  private static final String X509 = "X.509";
  private static final String PROVIDER = "ConcordCertificates";
  private static final String IGNORED_EXTENSIONS = "jdk.tls.server.disableExtensions";
  private static final String STRICT_EXTENSIONS = "server_name,session_ticket";

  private LenientParsers() {}

  /// Parses the certificate of a file. If the JDK refuses it, its handshakes would fail, too: then
  /// the process [accepts more certificates][#acceptMoreCertificates].
  static X509Certificate parse(byte[] der) throws CertificateException {
    var factory = CertificateFactory.getInstance(X509);
    try {
      return (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(der));
    } catch (CertificateException refused) {
      var parsed = leniently(new ByteArrayInputStream(der), refused);
      acceptMoreCertificates();
      return parsed;
    }
  }

  /// @param refused the verdict of the JDK, which stands if Bouncy Castle fails, too
  private static X509Certificate leniently(InputStream in, CertificateException refused)
      throws CertificateException {
    try {
      return UnusualEncodings.certificate(in);
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      refused.addSuppressed(e);
      throw refused;
    }
  }

  /// Makes servers ignore two extensions at which the JDK would end a handshake:
  ///
  /// - the name that a client indicates (SNI), if it has an underscore or a port;
  /// - a session ticket of TLS 1.2, if its certificates need Bouncy Castle. Session ids still work.
  ///
  /// The JDK reads the property once, at the first handshake of a server.
  static synchronized void ignoreStrictExtensions() {
    var others = System.getProperty(IGNORED_EXTENSIONS, "").replace("\"", "");
    if (!others.contains(STRICT_EXTENSIONS)) {
      System.setProperty(
          IGNORED_EXTENSIONS,
          others.isEmpty() ? STRICT_EXTENSIONS : others + "," + STRICT_EXTENSIONS);
    }
  }

  /// Makes the `CertificateFactory`, which the handshake uses, ask Bouncy Castle for certificates
  /// that the JDK refuses, such as one without a subject. Parsing trusts no certificate.
  static synchronized void acceptMoreCertificates() {
    if (Security.getProvider(PROVIDER) == null) {
      var strict = Security.getProviders("CertificateFactory." + X509)[0];
      Security.insertProviderAt(new FactoryProvider(strict), 1);
    }
  }

  private static final class FactoryProvider extends Provider {
    private static final long serialVersionUID = 1;

    @SuppressWarnings("this-escape") // A service refers to its provider.
    FactoryProvider(Provider strict) {
      super(PROVIDER, "1", "X.509 certificates that Go accepts");
      putService(
          new Service(this, "CertificateFactory", X509, Factory.class.getName(), null, null) {
            @Override
            public Object newInstance(Object parameter) {
              try {
                return new Factory(CertificateFactory.getInstance(X509, strict));
              } catch (CertificateException e) {
                throw new IllegalStateException(e);
              }
            }
          });
    }
  }

  private static final class Factory extends CertificateFactorySpi {
    private final CertificateFactory strict;

    Factory(CertificateFactory strict) {
      this.strict = strict;
    }

    @Override
    public Certificate engineGenerateCertificate(InputStream in) throws CertificateException {
      if (!(in instanceof ByteArrayInputStream bytes)) {
        return strict.generateCertificate(in);
      }
      bytes.mark(0);
      try {
        return strict.generateCertificate(bytes);
      } catch (CertificateException refused) {
        bytes.reset();
        return leniently(bytes, refused);
      }
    }

    @Override
    public Collection<? extends Certificate> engineGenerateCertificates(InputStream in)
        throws CertificateException {
      return strict.generateCertificates(in);
    }

    @Override
    public CRL engineGenerateCRL(InputStream in) throws CRLException {
      return strict.generateCRL(in);
    }

    @Override
    public Collection<? extends CRL> engineGenerateCRLs(InputStream in) throws CRLException {
      return strict.generateCRLs(in);
    }

    @Override
    public CertPath engineGenerateCertPath(InputStream in) throws CertificateException {
      return strict.generateCertPath(in);
    }

    @Override
    public CertPath engineGenerateCertPath(InputStream in, String encoding)
        throws CertificateException {
      return strict.generateCertPath(in, encoding);
    }

    @Override
    public CertPath engineGenerateCertPath(List<? extends Certificate> certificates)
        throws CertificateException {
      return strict.generateCertPath(certificates);
    }

    @Override
    public Iterator<String> engineGetCertPathEncodings() {
      return strict.getCertPathEncodings();
    }
  }
}
