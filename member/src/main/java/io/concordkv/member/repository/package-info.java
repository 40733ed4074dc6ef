/// The addresses of backup repositories, and the client for S3.
///
/// This package is internal.
@NullMarked
package io.concordkv.member.repository;

import org.jspecify.annotations.NullMarked;
