/**
 * Decides who may log in to which database. It has the request of a startup packet, SCRAM-SHA-256 and the directory of
 * tenants.
 */
@NullMarked
package io.spg99.gateway.login;

import org.jspecify.annotations.NullMarked;
