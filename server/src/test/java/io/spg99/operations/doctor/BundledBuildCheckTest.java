package io.spg99.operations.doctor;

import static io.spg99.operations.doctor.DoctorTest.assertFinds;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.operations.doctor.CheckResult.Status;
import io.spg99.postgres.BuildDirectories;
import io.spg99.server.site.DoctorTarget;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BundledBuildCheckTest {

    private static final String ADDED = "17-icu78-lz4";

    @TempDir
    private Path directory;

    private BundledBuildCheck check(String role) throws IOException {
        Path file = Files.writeString(
                directory.resolve("node.conf"),
                "spg99.node { roles = [%s], data = \"%s\" }".formatted(role, directory.resolve("data")));
        return new BundledBuildCheck(DoctorTarget.ofNode(file), new BuildDirectories(List.of()));
    }

    /** Each page has five databases. */
    private static BundledBuildCheck.Pages databases(int total, IntPredicate isBundled) {
        return offset -> {
            ObjectNode page = JsonNodeFactory.instance.objectNode().put("total", total);
            ArrayNode items = page.putArray("items");
            for (int n = offset; n < Math.min(total, offset + 5); n++) {
                items.addObject()
                        .put("tenant", "acme")
                        .put("name", "db" + n)
                        .put("postgres_build", isBundled.test(n) ? "bundled" : ADDED);
            }
            return page;
        };
    }

    @Test
    void givenNoAddedBuild_whenANodeRunsServers_thenItIsToldToAddOne() throws IOException {
        for (String role : List.of("compute", "pageserver")) {
            assertFinds(check(role).run(), Status.WARNING, "new databases run on the bundled", "spg99 postgres add");
        }
        assertEquals(List.of(), check("gateway").run());
        assertEquals(List.of(), check("control").run(), "a node that does not run is not asked");
    }

    @Test
    void givenBundledDatabasesOnLaterPages_whenChecked_thenTenAreNamedAndAllAreCounted() throws IOException {
        CheckResult finding =
                check("control").databases(databases(23, n -> n >= 11), Optional.of(ADDED), WaitLimits.HANG);

        assertFinds(List.of(finding), Status.WARNING, "of 23 databases, 12 run on the bundled", "");
        assertFinds(
                List.of(finding),
                Status.WARNING,
                "acme/db19, acme/db20 and 2 more",
                "'spg99 db set acme/db11 --postgres-build 17-icu78-lz4'");
    }

    @Test
    void givenNoBuildToMoveTo_whenADatabaseIsBundled_thenTheFixBeginsWithAddingOne() throws IOException {
        CheckResult finding = check("control").databases(databases(1, n -> true), Optional.empty(), WaitLimits.HANG);

        assertFinds(List.of(finding), Status.WARNING, "of 1 database, 1 runs on", "run 'spg99 postgres add /usr'");
    }

    @Test
    void givenTooLittleTime_whenNoneIsFound_thenTheResultSaysHowManyWereRead() throws IOException {
        CheckResult finding =
                check("control").databases(databases(23, n -> n >= 11), Optional.of(ADDED), Duration.ZERO);

        assertFinds(List.of(finding), Status.OK, "of the first 5 databases, none runs", "");
    }
}
