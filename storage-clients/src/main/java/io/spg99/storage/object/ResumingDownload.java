package io.spg99.storage.object;

import java.io.IOException;
import java.io.InputStream;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** A whole object. If its body stalls or breaks off, the rest is requested again. The SDK cannot repeat a stream. */
final class ResumingDownload extends InputStream {

    /** Attempts in a row that bring no byte. Their limits double, so the last one waits for at least 30 s. */
    private static final int ATTEMPTS = 6;

    /** Requests a range of the object, and fails if the object no longer has this ETag. */
    interface Rest {
        ResponseInputStream<GetObjectResponse> get(String range, String tag) throws IOException;
    }

    private final GetObjectResponse object;
    private final Rest rest;
    private final AnswerTimes times;
    private WatchedBody body;
    private long position;
    private int requests = 1;
    private boolean closed;

    ResumingDownload(ResponseInputStream<GetObjectResponse> first, Rest rest, AnswerTimes times) {
        this.object = first.response();
        this.rest = rest;
        this.times = times;
        this.body = new WatchedBody(first, times, requests);
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
        if (closed) {
            throw new IOException("the download is closed");
        }
        for (int attempt = 1; ; attempt++) {
            try {
                int count = body.read(into, offset, length);
                position += Math.max(count, 0);
                return count;
            } catch (IOException e) {
                body.abort();
                // Without an ETag, the rest could belong to an object that a repair has stored since.
                if (attempt == ATTEMPTS || object.eTag() == null) {
                    throw e;
                }
                resume();
            }
        }
    }

    private void resume() throws IOException {
        ResponseInputStream<GetObjectResponse> next = rest.get("bytes=" + position + "-", object.eTag());
        if (!String.valueOf(next.response().contentRange()).startsWith("bytes " + position + "-")) {
            next.abort();
            throw new IOException("the response broke off, and the server ignores the header Range");
        }
        body = new WatchedBody(next, times, ++requests);
    }

    @Override
    public void close() throws IOException {
        closed = true;
        body.close();
    }
}
