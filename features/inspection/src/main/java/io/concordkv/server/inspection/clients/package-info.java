/// The calls of `Inspection` that list and end the watches and connections of clients.
@NullMarked
package io.concordkv.server.inspection.clients;

import org.jspecify.annotations.NullMarked;
