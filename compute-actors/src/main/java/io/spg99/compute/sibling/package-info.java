/** Carries the requests of a server's sessions about the tenant's other databases, its siblings, to the platform. */
@NullMarked
package io.spg99.compute.sibling;

import org.jspecify.annotations.NullMarked;
