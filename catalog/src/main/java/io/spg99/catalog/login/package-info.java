/**
 * Answers the Gateways at each login. It finds the tenant, the role or the temporary login that a user name means, and
 * caches the answer.
 */
@NullMarked
package io.spg99.catalog.login;

import org.jspecify.annotations.NullMarked;
