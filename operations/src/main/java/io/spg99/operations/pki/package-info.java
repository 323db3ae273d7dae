/** Holds the platform's own certificate authority, and the certificates that it issues. */
@NullMarked
package io.spg99.operations.pki;

import org.jspecify.annotations.NullMarked;
