/**
 * Stores who may use the API and the cluster: API keys, grants, sign-ins, browser sessions, temporary logins and the
 * tokens of joining nodes. It also keeps the answers to a key's repeatable requests.
 */
@NullMarked
package io.spg99.catalog.access;

import org.jspecify.annotations.NullMarked;
