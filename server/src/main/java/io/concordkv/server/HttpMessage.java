package io.concordkv.server;

import io.concordkv.base.Bytes;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;

/// A complete HTTP request.
///
/// @param keepAlive whether the connection stays open after the response
/// @param chunked whether the client understands chunks: those of HTTP/1.0 do not
/// @param body empty if no path needs it
record HttpMessage(
    HttpMethod method,
    String uri,
    HttpHeaders headers,
    boolean keepAlive,
    boolean chunked,
    Bytes body) {}
