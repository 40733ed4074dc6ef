/// Certificates, private keys and the TLS contexts of servers and clients.
///
/// [TlsContext] is the entry point. It reads the files of [TlsSettings] again for each connection,
/// so a renewed certificate needs no restart.
///
/// This package is internal, except for `TlsException`, `TlsProtocols`, `TlsSettings`.
@NullMarked
package io.concordkv.tls;

import org.jspecify.annotations.NullMarked;
