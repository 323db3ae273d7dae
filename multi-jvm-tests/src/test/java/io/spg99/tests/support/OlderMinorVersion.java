package io.spg99.tests.support;

import static io.spg99.tests.support.UpgradeSteps.execute;
import static io.spg99.tests.support.UpgradeSteps.send;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.harness.DevProcess;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.Programs;
import io.spg99.testrules.WaitLimits;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Map;

/** An earlier release stores composite values. They stay readable, and their export loads into conda-forge's server. */
public final class OlderMinorVersion implements UpgradeSteps {

    private static final String DATABASE = "composed";
    private static final String SUM = "SELECT sum((stored).a + (stored).b) FROM pairs";

    @Override
    public void beforeUpgrade(DevProcess old) throws Exception {
        send(old, "PUT", DATABASES + DATABASE, "{}");
        execute(old, DATABASE, "CREATE TYPE pair AS (a int, b int); CREATE TABLE pairs AS SELECT (1, 2)::pair stored");
    }

    @Override
    public void afterUpgrade(DevProcess dev) throws Exception {
        assertEquals(PostgresBinaries.bundledVersion(), execute(dev, DATABASE, "SHOW server_version"));
        execute(dev, DATABASE, "ALTER TABLE pairs ADD later int; INSERT INTO pairs VALUES ((3, 4))");
        assertEquals("10", execute(dev, DATABASE, SUM));

        Cli cli = new Cli(dev);
        Path file = dev.data().resolveSibling("composed.dump");
        try (SourceServer stock = SourceServer.start(17)) {
            cli.run(
                            Map.of("SPG99_POSTGRES_BUILDS", stock.builds()),
                            "db",
                            "export",
                            cli.name(DATABASE),
                            file.toString())
                    .good();
            Programs.run(
                    List.of(
                            StockBuilds.programs(17).resolve("pg_restore").toString(),
                            "--exit-on-error",
                            "--no-owner",
                            "--no-privileges",
                            "--dbname=" + stock.dsn("postgres"),
                            file.toString()),
                    Map.of(),
                    "",
                    WaitLimits.HANG);
            try (Connection restored = stock.connect("postgres")) {
                assertEquals(10, FirstColumn.number(restored, SUM));
            }
        }
    }

    @Override
    public void afterGoingBack(DevProcess old) throws Exception {
        assertEquals("10", execute(old, DATABASE, SUM));
    }
}
