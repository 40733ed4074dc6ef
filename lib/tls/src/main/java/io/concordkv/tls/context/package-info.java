/// Certificates, private keys and the TLS contexts of servers and clients.
///
/// [TlsContext] is the entry point. It reads the files of its settings again for each connection,
/// so a renewed certificate needs no restart.
///
/// This package is internal.
@NullMarked
package io.concordkv.tls.context;

import org.jspecify.annotations.NullMarked;
