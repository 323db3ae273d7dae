package io.spg99.testrules;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import org.junit.jupiter.api.Tag;

/**
 * The eight suites of the tests that a plain {@code mvn verify} leaves out. Each marks a class or a method, and
 * {@code ./run-test faults} runs one of them.
 */
public final class Slow {

    /** The Gateway, roles, jobs, extensions and drivers. */
    @Retention(RetentionPolicy.RUNTIME)
    @Tag("slow")
    @Tag("sql")
    public @interface Sql {}

    /** WAL, snapshots, object storage, copies and recovery. */
    @Retention(RetentionPolicy.RUNTIME)
    @Tag("slow")
    @Tag("storage")
    public @interface Storage {}

    /** The lifecycle of databases, the catalog and the HTTP API. */
    @Retention(RetentionPolicy.RUNTIME)
    @Tag("slow")
    @Tag("control")
    public @interface Control {}

    /** The command line and the guides. */
    @Retention(RetentionPolicy.RUNTIME)
    @Tag("slow")
    @Tag("client")
    public @interface Client {}

    /** The Console in a browser. */
    @Retention(RetentionPolicy.RUNTIME)
    @Tag("slow")
    @Tag("console")
    public @interface Console {}

    /** Platforms whose processes, disks or links fail under load. */
    @Retention(RetentionPolicy.RUNTIME)
    @Tag("slow")
    @Tag("faults")
    public @interface Faults {}

    /** Several nodes, and the benchmarks. */
    @Retention(RetentionPolicy.RUNTIME)
    @Tag("slow")
    @Tag("cluster")
    public @interface Cluster {}

    /** The launcher, packages, the image, the chart and upgrades. */
    @Retention(RetentionPolicy.RUNTIME)
    @Tag("slow")
    @Tag("deployment")
    public @interface Deployment {}

    private Slow() {}
}
