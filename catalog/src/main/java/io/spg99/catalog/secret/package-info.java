/**
 * Makes secrets, seals those that must be readable again with the master key, and seals them again when that key is
 * rotated.
 */
@NullMarked
package io.spg99.catalog.secret;

import org.jspecify.annotations.NullMarked;
