/// Logins of clients: passwords, tokens, and the permission that each call needs. The users and
/// their permissions are in the node.
///
/// This package is internal.
@NullMarked
package io.concordkv.edge.auth;

import org.jspecify.annotations.NullMarked;
