package io.concordkv.tls.context;

import java.util.function.LongConsumer;

/// The TLS providers, for tests that run with each.
enum TestProvider {
  JDK,
  BORINGSSL;

  /// Keeps BoringSSL's defaults. The server's `NativeSignaturesIT` tests those of members.
  static final LongConsumer DEFAULT_SIGNATURES = _ -> {};

  TlsContext select(TlsContext context) {
    return this == JDK ? context : context.preferNative(DEFAULT_SIGNATURES, _ -> {});
  }
}
