package io.spg99.client.command.transfer;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.command.Call;
import io.spg99.client.io.Failure;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.option.MomentArgument;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ExportBranchTest {

    private static final String LIST = "/v2/tenants/acme/dbs";
    private static final Duration SOON = Duration.ofMillis(1);

    @AutoClose
    private final FakeApiServer platform = new FakeApiServer();

    private final ByteArrayOutputStream said = new ByteArrayOutputStream();

    ExportBranchTest() throws IOException {
        platform.add("acme", "shop");
    }

    @Test
    void theExpiryIsRenewedUntilTheBranchIsDeleted() throws InterruptedException {
        CountDownLatch createdAndRenewedTwice = new CountDownLatch(3);
        platform.afterChange = createdAndRenewedTwice::countDown;
        String name;
        try (ExportBranch branch = branch()) {
            name = branch.name().database();
            branch.create(MomentArgument.NOW, SOON);

            assertTrue(createdAndRenewedTwice.await(HANG_SECONDS, TimeUnit.SECONDS));
        }

        assertEquals("PATCH " + LIST + "/" + name, platform.changes.get(2));
        for (int i = 0; i < 3; i++) {
            assertEquals("10m", platform.bodies.get(i).get("expires_at").text());
        }
        assertEquals(Optional.empty(), platform.find("acme", name));
    }

    @Test
    void aKeyThatCannotRenewGetsADay() {
        platform.key("tenant", "can_create_db", "can_delete");

        try (ExportBranch branch = branch()) {
            branch.create(MomentArgument.NOW, SOON);
        }

        assertEquals("24h", platform.bodies.getFirst().get("expires_at").text());
        assertEquals(2, platform.changes.size());
    }

    @Test
    void aKeyThatCannotDeleteCreatesNothing() {
        platform.key("tenant", "can_create_db", "can_scale");

        Failure refused = assertThrows(Failure.class, this::branch);

        assertEquals(Failure.NOT_ALLOWED, refused.exitCode());
        assertTrue(String.valueOf(refused.getMessage()).contains("can_create_db and can_delete"));
        assertEquals(List.of(), platform.changes);
    }

    @Test
    void aFullPlanIsExplained() {
        platform.answers.put(LIST, FakeApiServer.error(409, "LimitExceeded", "the plan trial allows 2 databases"));

        try (ExportBranch branch = branch()) {
            Failure refused = assertThrows(Failure.class, () -> branch.create(MomentArgument.NOW, SOON));

            assertTrue(String.valueOf(refused.getMessage()).contains("2 databases (an export needs room for one"));
        }
        assertEquals(List.of("POST " + LIST), platform.changes);
    }

    @Test
    void aBranchThatMayExistIsDeletedOrElseNamed() {
        platform.answers.put(LIST, FakeApiServer.error(503, "Unavailable", "no answer in time"));

        try (ExportBranch branch = branch()) {
            platform.answers.put(branch.name().path(), FakeApiServer.error(503, "Unavailable", "no catalog"));
            assertThrows(Failure.class, () -> branch.create(MomentArgument.NOW, SOON));
        }

        assertTrue(platform.changes.getLast().matches("DELETE .*/shop_export_\\w{8}\\?force=true"));
        assertTrue(said.toString(StandardCharsets.UTF_8).contains("expires within 10m: no catalog"));
    }

    private ExportBranch branch() {
        PrintStream out = new PrintStream(said, true, StandardCharsets.UTF_8);
        ShellCaller caller = new ShellCaller(
                Map.of("SPG99_URL", platform.url(), "SPG99_TOKEN", FakeApiServer.KEY),
                Path.of(""),
                InputStream.nullInputStream(),
                out,
                out,
                Optional.empty());
        return new ExportBranch(new Call(TransferCommands.exportCommand(), List.of("acme/shop", "shop.dump"), caller));
    }
}
