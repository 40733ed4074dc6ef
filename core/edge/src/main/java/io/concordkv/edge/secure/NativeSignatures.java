package io.concordkv.edge.secure;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Selects the algorithms with which BoringSSL signs and verifies handshakes. Internal.
///
/// Its defaults include SHA-1, and lack Ed25519 and P-521. Netty's library contains the function
/// that changes them, but neither binds nor exports it. Thread-safe.
public final class NativeSignatures {
  static final String FUNCTION = "SSL_set1_sigalgs_list";
  static final String ANCHOR = "JNI_OnLoad_netty_tcnative";

  private static final long ALGORITHMS =
      Arena.global()
          .allocateFrom(
              "ecdsa_secp256r1_sha256:ecdsa_secp384r1_sha384:ecdsa_secp521r1_sha512:ed25519"
                  + ":rsa_pss_rsae_sha256:rsa_pss_rsae_sha384:rsa_pss_rsae_sha512"
                  + ":rsa_pkcs1_sha256:rsa_pkcs1_sha384:rsa_pkcs1_sha512")
          .address();

  private static @Nullable MethodHandle function;

  private NativeSignatures() {}

  /// Configures a connection before its handshake.
  ///
  /// @param ssl the `SSL*` of a Netty engine that is not released
  /// @throws IllegalStateException if that is not possible. The engine must not be used then
  public static void configure(long ssl) {
    int result;
    try {
      result = (int) function().invokeExact(ssl, ALGORITHMS);
    } catch (Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call " + FUNCTION + ": " + e, e);
    }
    if (result != 1) {
      throw new IllegalStateException(FUNCTION + " failed");
    }
  }

  /// Both platforms pass pointers like 64-bit integers, which need fewer generated classes.
  @SuppressWarnings("restricted") // the type is that of openssl/ssl.h
  private static synchronized MethodHandle function() throws IOException {
    if (function == null) {
      var address =
          new ElfLibrary(bundled(System.getProperty("os.arch")))
              .locate(
                  FUNCTION,
                  ANCHOR,
                  SymbolLookup.loaderLookup().findOrThrow(ANCHOR).address(),
                  Files.readAllLines(Path.of("/proc/self/maps"), StandardCharsets.ISO_8859_1));
      function =
          Linker.nativeLinker()
              .downcallHandle(address, FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG));
    }
    return function;
  }

  /// Returns the library's file from the class path. Netty deletes the copy that it loads.
  static byte[] bundled(String architecture) throws IOException {
    var name =
        "/META-INF/native/libnetty_tcnative_linux_"
            + architecture.replace("amd64", "x86_64").replace("aarch64", "aarch_64")
            + ".so";
    try (var in = NativeSignatures.class.getResourceAsStream(name)) {
      if (in == null) {
        throw new IOException("the class path lacks " + name);
      }
      return in.readAllBytes();
    }
  }
}
