/// The driver for the contract of all clients.
@NullMarked
package io.concordkv.client.contract;

import org.jspecify.annotations.NullMarked;
