/**
 * This package loads the certificates and keys with which the platform's parts authenticate each other, and reloads
 * them when their files change.
 */
@NullMarked
package io.spg99.base.tls;

import org.jspecify.annotations.NullMarked;
