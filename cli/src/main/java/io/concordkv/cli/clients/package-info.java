/// The commands that list and end the watches and connections of clients.
@NullMarked
package io.concordkv.cli.clients;

import org.jspecify.annotations.NullMarked;
