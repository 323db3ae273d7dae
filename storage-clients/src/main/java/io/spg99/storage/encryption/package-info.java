/** Encrypts objects before they reach object storage, and keeps a process away from a store whose keys it lacks. */
@NullMarked
package io.spg99.storage.encryption;

import org.jspecify.annotations.NullMarked;
