/// Replays requests that were recorded with a real etcd against this server, over real connections,
/// and compares the responses.
@NullMarked
package io.concordkv.server.recorded;

import org.jspecify.annotations.NullMarked;
