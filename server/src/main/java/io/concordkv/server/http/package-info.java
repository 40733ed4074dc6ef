/// The HTTP side of a port: requests of HTTP/1.1, HTTP/2 and WebSockets, and their paths.
///
/// `HttpConnection` and `Http2Requests` make an `HttpExchange` of each request. `HttpFront` checks
/// its host and origin with `BrowserRules`, and passes it to the JSON gateway or to a route of
/// `HttpPaths`.
///
/// This package is internal.
@NullMarked
package io.concordkv.server.http;

import org.jspecify.annotations.NullMarked;
