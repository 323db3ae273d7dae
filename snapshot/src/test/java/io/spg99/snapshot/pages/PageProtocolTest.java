package io.spg99.snapshot.pages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectRange;
import io.spg99.testrules.Seed;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The codec of the page service, with random and damaged messages. */
class PageProtocolTest {

    private static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");
    private static final String LAYER = "timelines/" + TIMELINE + "/layers/A-B";

    private final Random random = Seed.random();

    private PageRequest randomRequest() {
        return switch (random.nextInt(3)) {
            case 0 -> new PageRequest.Start(TIMELINE, random.nextInt());
            case 1 -> new PageRequest.WholeObject(TIMELINE, PageKeys.startObject(TIMELINE, random.nextInt()));
            default ->
                new PageRequest.Blocks(
                        TIMELINE,
                        Stream.generate(() -> new ObjectRange(LAYER, random.nextLong(1L << 40), random.nextInt(65_536)))
                                .limit(random.nextInt(5))
                                .toList());
        };
    }

    private static byte[] encode(PageRequest request) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PageProtocol.write(new DataOutputStream(bytes), request);
        return bytes.toByteArray();
    }

    private static PageRequest decode(byte[] bytes) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        return PageProtocol.readRequest(in.read(), in);
    }

    @Test
    void givenRandomRequests_whenWrittenAndRead_thenTheyAreEqual() throws IOException {
        for (int i = 0; i < 1000; i++) {
            PageRequest request = randomRequest();
            assertEquals(request, decode(encode(request)));
        }
    }

    @Test
    void givenDamagedRequests_whenRead_thenTheyAreRefusedOrWithinTheLimits() throws IOException {
        int refused = 0;
        for (int i = 0; i < 20_000; i++) {
            byte[] bytes = encode(randomRequest());
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                if (decode(bytes) instanceof PageRequest.Blocks blocks) {
                    assertTrue(blocks.bytes() <= PageService.MOST_BYTES);
                    assertTrue(blocks.ranges().stream().allMatch(range -> PageKeys.isServed(range.key())));
                }
            } catch (ProtocolException | EOFException e) {
                refused++;
            }
        }
        assertTrue(refused > 0);
    }

    @Test
    void givenARequestBeyondALimitOrForAnotherObject_whenRead_thenItIsRefused() {
        ObjectRange small = new ObjectRange(LAYER, 0, 1);
        for (PageRequest request : List.of(
                new PageRequest.Blocks(TIMELINE, Collections.nCopies(PageService.MOST_RANGES + 1, small)),
                new PageRequest.Blocks(TIMELINE, List.of(small, new ObjectRange(LAYER, 0, PageService.MOST_BYTES))),
                new PageRequest.Blocks(TIMELINE, Collections.nCopies(2, new ObjectRange(LAYER, 0, Integer.MAX_VALUE))),
                new PageRequest.WholeObject(TIMELINE, LAYER + "x".repeat(60_000)),
                new PageRequest.WholeObject(TIMELINE, "images/17.tar.zst"),
                new PageRequest.WholeObject(TIMELINE, "timelines/" + TIMELINE + "/wal/1"),
                new PageRequest.WholeObject(TIMELINE, "timelines/" + TIMELINE + "/layers/.."),
                new PageRequest.WholeObject(TIMELINE, LAYER + "/../../x"))) {
            assertThrows(ProtocolException.class, () -> decode(encode(request)));
        }
    }

    @Test
    void givenDamagedAnswers_whenRead_thenTheyAreRefusedOrWithinTheLimits() throws IOException {
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        PageProtocol.write(
                new DataOutputStream(whole),
                new PageProtocol.Answer.Data(List.of(new byte[5], new byte[0], new byte[9])));
        int refused = 0;
        for (int i = 0; i < 2000; i++) {
            byte[] bytes = whole.toByteArray();
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
            try {
                if (PageProtocol.readAnswer(in.read(), in) instanceof PageProtocol.Answer.Data data) {
                    assertTrue(
                            data.parts().stream().mapToInt(part -> part.length).sum() <= bytes.length);
                }
            } catch (ProtocolException | EOFException e) {
                refused++;
            }
        }
        assertTrue(refused > 0);
    }
}
