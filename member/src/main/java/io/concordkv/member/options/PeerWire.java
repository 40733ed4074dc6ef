package io.concordkv.member.options;

import io.concordkv.member.config.ConfigException;
import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;

/// The transport protocol between members.
public enum PeerWire {
  /// Frames over plain TCP, the protocol with the lowest overhead.
  TCP,
  /// The same frames as messages of gRPC streams, for networks that permit only gRPC.
  GRPC;

  static PeerWire of(ServerSettings settings) {
    return switch (settings.text(ServerSetting.PEER_TRANSPORT)) {
      case "tcp" -> TCP;
      case "grpc" -> GRPC;
      default ->
          throw new ConfigException(
              settings.origin(ServerSetting.PEER_TRANSPORT) + " must be tcp or grpc");
    };
  }
}
