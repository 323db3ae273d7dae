/**
 * This package keeps a copy of a platform's bucket in a second store, from which the platform can be recovered at any
 * instant.
 */
@NullMarked
package io.spg99.snapshot.backup;

import org.jspecify.annotations.NullMarked;
