/**
 * Passes each event of a generation, the quorum or a Pageserver to the parts of the Database actor that it concerns.
 */
@NullMarked
package io.spg99.lifecycle.database.routing;

import org.jspecify.annotations.NullMarked;
