package io.spg99.operations.files;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tells the health check of the container image which URL shows that this process is ready. */
public final class HealthAddress {

    private HealthAddress() {}

    /** Writes one line into the file that {@code SPG99_HEALTH_FILE} names. It does nothing outside the image. */
    public static void publish(String bind, int port, String path) throws IOException {
        String file = System.getenv("SPG99_HEALTH_FILE");
        if (file != null) {
            InetAddress address = InetAddress.getByName(bind);
            String host = address.isAnyLocalAddress() ? "127.0.0.1" : address.getHostAddress();
            Files.writeString(Path.of(file), host + " " + port + " " + path + "\n");
        }
    }
}
