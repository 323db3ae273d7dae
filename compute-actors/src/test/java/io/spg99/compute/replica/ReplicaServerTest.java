package io.spg99.compute.replica;

import static io.spg99.compute.generation.GenerationFixtures.generationSpec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.spg99.compute.generation.GenerationMessagesTest;
import io.spg99.compute.server.PostgresLauncher;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.ServerProfile;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class ReplicaServerTest {

    private static final String ID = "66ac1b74cbda8a2f74dc5ef3624c8c71";

    /** Otherwise a database that is alone gives way to its own replica, and health names an ID that no database has. */
    @Test
    void aReplicaHasADirectoryOfItsOwn_butUsesTheResourcesOfItsDatabase() {
        GenerationSpec writer = generationSpec(
                ID,
                "app",
                "owner",
                "image",
                GenerationMessagesTest.BASE,
                2,
                1,
                ServerProfile.L1,
                OptionalInt.empty(),
                0,
                Optional.empty());

        GenerationSpec replica = ReplicaServer.specOf("r2x9k", writer);

        assertNotEquals(writer.databaseId(), replica.databaseId());
        assertEquals(PostgresLauncher.cpuOwnerOf(writer), PostgresLauncher.cpuOwnerOf(replica));
        assertEquals(ID, GenerationSpec.databaseOf(replica));
        assertEquals(ID, GenerationSpec.databaseOf(writer));
    }
}
