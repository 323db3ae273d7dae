/**
 * Issues, renews and revokes the certificates of a running cluster's nodes, and lets each node take part in a rotation
 * of keys.
 */
@NullMarked
package io.spg99.server.certificate;

import org.jspecify.annotations.NullMarked;
