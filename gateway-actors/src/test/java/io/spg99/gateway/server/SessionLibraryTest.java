package io.spg99.gateway.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Clients share only the connections of a server that reports what each of them leaves behind. */
class SessionLibraryTest {

    @Test
    void givenAServerWithoutTheLibrary_whenAClientLogsIn_thenItIsRefused() throws Exception {
        GatewayPostgres postgres = new GatewayPostgres(GatewayPostgres.Library.NONE);
        GatewayFixture gateway = new GatewayFixture(postgres, "");
        try {
            gateway.databases.awake();

            SQLException refusal = assertThrows(SQLException.class, gateway::connect);

            assertEquals("0A000", refusal.getSQLState(), refusal::toString);
            assertTrue(refusal.toString().contains("spg99_session"), refusal::toString);
        } finally {
            gateway.stop();
            postgres.stop();
        }
    }
}
