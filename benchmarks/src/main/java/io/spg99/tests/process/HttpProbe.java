package io.spg99.tests.process;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;

/** Asks a server how it is. */
public final class HttpProbe {

    private static final int LIMIT_MILLIS = 1000;

    private HttpProbe() {}

    public static String text(URI uri) throws IOException {
        URLConnection asked = uri.toURL().openConnection();
        asked.setConnectTimeout((int) ChildProcess.START_LIMIT.toMillis());
        asked.setReadTimeout((int) ChildProcess.START_LIMIT.toMillis());
        try (InputStream body = asked.getInputStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    /** Whether it answers with status 200, soon. */
    public static boolean isOk(URI uri) {
        try {
            HttpURLConnection asked = (HttpURLConnection) uri.toURL().openConnection();
            asked.setConnectTimeout(LIMIT_MILLIS);
            asked.setReadTimeout(LIMIT_MILLIS);
            return asked.getResponseCode() == HttpURLConnection.HTTP_OK;
        } catch (IOException e) {
            return false;
        }
    }
}
