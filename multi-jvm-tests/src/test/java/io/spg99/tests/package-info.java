/** The test of the main job, which every {@code mvn verify} runs. Each suite has a package below this one. */
@NullMarked
package io.spg99.tests;

import org.jspecify.annotations.NullMarked;
