package io.spg99.compute.image;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PlatformArchitectureTest {

    @TempDir
    Path directory;

    @Test
    void givenAPlatformOnOneArchitecture_whenAMachineOfTheOtherAsks_thenOnlyThatOneIsRefused() throws IOException {
        ObjectStore objects = new LocalObjectStore(directory);
        assertEquals(Optional.empty(), PlatformArchitecture.mismatch(objects, "x86-64"));

        String refusal = PlatformArchitecture.mismatch(objects, "arm64").orElseThrow();

        assertTrue(refusal.startsWith("this machine is arm64, but the platform's databases were written on x86-64"));
        assertTrue(refusal.contains(PlatformArchitecture.SETTING), refusal);
        assertEquals(Optional.empty(), PlatformArchitecture.mismatch(objects, "x86-64"));
        assertEquals("x86-64\n", Files.readString(directory.resolve("images/architecture")));
    }

    @Test
    void givenARecord_whenAMachineAsks_thenItOnlyReadsThatObject() throws IOException {
        ObjectStore objects = new LocalObjectStore(directory);
        assertEquals(Optional.empty(), PlatformArchitecture.mismatch(objects, "arm64"));
        List<String> requests = new ArrayList<>();
        ObjectStore watched = (ObjectStore) Proxy.newProxyInstance(
                ObjectStore.class.getClassLoader(), new Class<?>[] {ObjectStore.class}, (proxy, method, arguments) -> {
                    requests.add(method.getName());
                    return method.invoke(objects, arguments);
                });

        assertEquals(Optional.empty(), PlatformArchitecture.mismatch(watched, "arm64"));

        assertEquals(List.of("readAtMost"), requests);
    }

    @Test
    void givenADamagedRecord_whenAMachineAsks_thenTheRecordIsBlamed() throws IOException {
        ObjectStore objects = new LocalObjectStore(directory);
        objects.putIfAbsent(PlatformArchitecture.KEY, new byte[] {'x', 0});

        IOException failure = assertThrows(IOException.class, () -> PlatformArchitecture.mismatch(objects, "arm64"));

        assertTrue(failure.toString().contains("images/architecture"), failure::toString);
    }
}
