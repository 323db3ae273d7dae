/** Loads {@code openapi.json}, which describes the API and names its routes, and adds the declared settings to it. */
@NullMarked
package io.spg99.control.openapi;

import org.jspecify.annotations.NullMarked;
