package io.concordkv.edge.wire;

/// The limits of the network and message libraries, as this server sets them for its clients. A
/// request that etcd accepts must not fail at a default of a library.
///
/// | limit | here | etcd 3.7 | default of the library |
/// |---|---|---|---|
/// | headers of an HTTP request | 1 MiB and 4 KiB | the same | 8 KiB |
/// | path and query of an HTTP request | as the headers | 4 KiB | 4 KiB |
/// | pipelined HTTP/1.1 requests | none; a connection reads 64 KiB ahead | none | 128 |
/// | parameters of a query | 10,000 | 10,000 | 1,024 |
/// | body of an HTTP request outside the gateway, which is ignored | 16 MiB | 256 KiB | - |
/// | body for the gateway | 16 MiB, or twice the gRPC message | none | - |
/// | silence on an HTTP/1.1 connection | 5 min | 5 min within headers | - |
/// | silence before the first byte of a connection | 5 min | none | 2 min |
/// | headers of a gRPC call | 16 MiB; on a small heap at least 2 MiB | 16 MiB | 8 KiB |
/// | gRPC calls at once on a connection | 2^31 - 1 | 2^32 - 1 | 2^31 - 1 |
/// | resets of streams on a connection | 100,000 in 10 s | none | 200 in 30 s |
/// | gRPC message | `--max-request-bytes` and 512 KiB | the same | 4 MiB |
/// | nesting of messages | 1,000 | 10,000 | 100 |
/// | transactions within transactions | 256, `--max-txn-ops` | `--max-txn-ops` | - |
/// | window of a gRPC call | 1 MiB | 64 KiB, grows | 1 MiB |
/// | time between pings of a client | 5 s | 5 s | 5 min |
/// | pings to a silent client | after 2 h, 20 s for the response | the same | the same |
/// | TCP keep-alive: silence before a probe, and between probes | 30 s | 30 s | 2 h, 75 s |
/// | connections that wait to be accepted | `somaxconn` of the kernel | the same | 128 |
///
/// The limits of the Java client stand beside its channels.
public final class NetworkLimits {
  public static final int HTTP_HEADER_BYTES = (1 << 20) + (4 << 10);

  /// More requests than fit into one read, after which a connection waits for their responses.
  public static final int HTTP_PIPELINE = 16_384;

  public static final int HTTP_PARAMETERS = 10_000;
  public static final int HTTP_BODY_BYTES = 16 << 20;

  /// Also the time limit for the first bytes of a new connection.
  public static final int HTTP_SILENCE_SECONDS = 300;

  /// Time limit for the first byte on a port that accepts only TLS, and then for the handshake.
  public static final int TLS_SILENCE_SECONDS = 10;

  public static final int GRPC_HEADER_BYTES = 16 << 20;
  public static final int GRPC_CALLS = Integer.MAX_VALUE;

  /// The window is fixed: to adapt it, the server would send a ping per burst of data.
  public static final int GRPC_WINDOW_BYTES = 1 << 20;

  /// Limit of cancelled or broken calls on a connection within [#RESET_SECONDS]. A client may end
  /// tens of thousands of watch streams at once.
  public static final int RESETS = 100_000;

  public static final int RESET_SECONDS = 10;

  /// Minimum interval between pings of a client. Clients that ping more often are disconnected.
  public static final int CLIENT_PING_SECONDS = 5;

  /// Silence before the first keep-alive probe of TCP, and between probes.
  public static final int TCP_KEEP_ALIVE_SECONDS = 30;

  public static final int PING_HOURS = 2;
  public static final int PING_TIMEOUT_SECONDS = 20;

  /// Maximum nesting of transactions. A transaction without inner ones has depth 1. The log accepts
  /// no deeper ones.
  public static final int TXN_DEPTH = 256;

  /// Maximum nesting of the messages in a request. Each level of a transaction has two. Deeper
  /// requests are refused before they are parsed, since the parser needs stack for each level.
  public static final int MESSAGE_DEPTH = 2 * TXN_DEPTH + 4;

  private NetworkLimits() {}
}
