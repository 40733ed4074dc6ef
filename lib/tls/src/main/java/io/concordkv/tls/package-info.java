/// The TLS settings of servers and clients. Start with [TlsSettings#DEFAULT].
@NullMarked
package io.concordkv.tls;

import org.jspecify.annotations.NullMarked;
