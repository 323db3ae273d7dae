package io.spg99.tests.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.util.List;
import org.awaitility.Awaitility;

/** The program {@code lab/ledger.py}, which commits rows through each Gateway while nodes restart. */
record GatewayLedger(LabCommand program) {

    /** Returns when the first row is committed. The addresses are {@code host:port}. */
    static GatewayLedger start(Machine client, String dsn, String api, List<String> gateways) throws IOException {
        LabCommand program =
                client.start("python3 /share/lab/ledger.py '%s' %s %s".formatted(dsn, api, String.join(" ", gateways)));
        Awaitility.await("the ledger's first row")
                .atMost(WaitLimits.HANG)
                .until(() -> !program.outputSoFar().isEmpty());
        assertEquals("writing", program.outputSoFar());
        return new GatewayLedger(program);
    }

    /** Checks that no acknowledged row is lost, and returns the report. */
    JsonNode finish(String what) throws IOException {
        JsonNode report = new ObjectMapper()
                .readTree(program.output(WaitLimits.HANG).lines().toList().getLast());
        System.out.println(what + ": " + report);
        assertEquals(0, report.required("lost").asInt(), report::toString);
        return report;
    }

    /** Also checks that only the stop of their own Gateway has disturbed the clients. */
    JsonNode finishUndisturbed(String what) throws IOException {
        JsonNode report = finish(what);
        assertTrue(report.required("errors_while_gateway_was_up").isEmpty(), report::toString);
        return report;
    }
}
