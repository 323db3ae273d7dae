/** The suite {@code storage}: object storage, copies, recovery and the data of earlier releases. */
@NullMarked
package io.spg99.tests.storage;

import org.jspecify.annotations.NullMarked;
