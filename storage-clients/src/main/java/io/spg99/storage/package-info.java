/**
 * This package has what all messages of the storage protocols share: their marker interface, and the failure of a
 * message that is too large. The subpackages have the protocols and the clients.
 */
@NullMarked
package io.spg99.storage;

import org.jspecify.annotations.NullMarked;
