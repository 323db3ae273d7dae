package io.spg99.tests.process;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;

/** Asks a server how it is. */
final class HttpProbe {

    private static final int LIMIT_MILLIS = 1000;

    private HttpProbe() {}

    /** Whether it answers with status 200, soon. */
    static boolean isOk(URI uri) {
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
