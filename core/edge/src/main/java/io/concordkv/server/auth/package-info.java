/// Logins of clients: passwords, tokens, and the permission that each call needs. The users and
/// their permissions are in the node.
@NullMarked
package io.concordkv.server.auth;

import org.jspecify.annotations.NullMarked;
