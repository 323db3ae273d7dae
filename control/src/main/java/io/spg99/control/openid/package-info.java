/**
 * Finds out who a person or a CI job is, with OpenID Connect, and which grants apply to them. Providers come only from
 * the node's settings, so no request chooses a URL. No message or log line of this package contains a token.
 */
@NullMarked
package io.spg99.control.openid;

import org.jspecify.annotations.NullMarked;
