/// The permissions of users, and the audit logs of the members.
///
/// This package is internal.
@NullMarked
package io.concordkv.inspection.security;

import org.jspecify.annotations.NullMarked;
