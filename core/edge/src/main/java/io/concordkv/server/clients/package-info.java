/// The open connections and watch streams of a member, which operators can list and end.
@NullMarked
package io.concordkv.server.clients;

import org.jspecify.annotations.NullMarked;
