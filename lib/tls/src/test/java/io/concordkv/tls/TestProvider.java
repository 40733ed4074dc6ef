package io.concordkv.tls;

/// The TLS providers, for tests that run with each.
enum TestProvider {
  JDK,
  BORINGSSL;

  TlsContext select(TlsContext context) {
    return this == JDK ? context : context.preferNative(_ -> {});
  }
}
