/**
 * Assembles the API from its features, and starts it. It gives each feature the tables that it needs, and no other
 * package of this module uses it.
 */
@NullMarked
package io.spg99.control.wiring;

import org.jspecify.annotations.NullMarked;
