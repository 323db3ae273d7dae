/**
 * The Gateway's certificates and its TLS contexts for clients and servers. They are reloaded when their files change.
 */
@NullMarked
package io.spg99.gateway.tls;

import org.jspecify.annotations.NullMarked;
