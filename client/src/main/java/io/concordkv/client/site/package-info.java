/// The choice of the datacenter that serves a client. Not for applications.
@NullMarked
package io.concordkv.client.site;

import org.jspecify.annotations.NullMarked;
