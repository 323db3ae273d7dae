package io.spg99.testing.selection;

import java.util.List;

/**
 * What one call of Maven runs.
 *
 * @param description lines for the developer
 * @param chosen the classes of which at least one test must run
 */
record Plan(List<String> description, List<TestSource> chosen, boolean needsOlderReleases, List<String> mavenOptions) {}
