/// Memory of requests that have not arrived completely. It is limited before the senders are known.
@NullMarked
package io.concordkv.server.arrival;

import org.jspecify.annotations.NullMarked;
