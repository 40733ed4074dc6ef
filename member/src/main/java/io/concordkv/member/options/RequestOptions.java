package io.concordkv.member.options;

import io.concordkv.member.config.ServerSetting;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.node.api.NodeConfig;

/// The requested limits of requests and data. A server with a small heap accepts less.
///
/// @param quotaBytes 0 and below: no quota
public record RequestOptions(int maxBytes, int maxTxnOperations, long quotaBytes) {
  static RequestOptions of(ServerSettings settings) {
    return new RequestOptions(
        settings.limit(ServerSetting.MAX_REQUEST_BYTES, 1024, Integer.MAX_VALUE),
        settings.limit(ServerSetting.MAX_TXN_OPS, 1, NodeConfig.MAX_OPERATIONS),
        settings.number(ServerSetting.QUOTA_BACKEND_BYTES, Long.MIN_VALUE, Long.MAX_VALUE));
  }
}
