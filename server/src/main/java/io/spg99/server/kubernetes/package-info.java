/** Lets the pods of the Helm chart join their platform without a one-time token. */
@NullMarked
package io.spg99.server.kubernetes;

import org.jspecify.annotations.NullMarked;
