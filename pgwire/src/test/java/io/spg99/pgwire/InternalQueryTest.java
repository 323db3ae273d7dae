package io.spg99.pgwire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class InternalQueryTest {

    private final ByteBuf answer = Unpooled.buffer();

    private void row(int bytes) {
        int start = ServerMessages.begin(answer, Protocol.DATA_ROW);
        answer.writeShort(1).writeInt(bytes).writeZero(bytes);
        ServerMessages.end(answer, start);
    }

    /** Feeds the answer in parts, and checks that exactly the answer is consumed. */
    private InternalQuery.Result read(int partBytes) {
        ServerMessages.readyForQuery(answer, Protocol.STATUS_IDLE);
        InternalQuery query = new InternalQuery();
        while (answer.isReadable()) {
            assertEquals(Optional.empty(), query.result());
            query.feed(answer.readRetainedSlice(Math.min(partBytes, answer.readableBytes())), (name, value) -> {});
        }
        assertEquals(Optional.empty(), query.takeRest());
        query.release();
        return query.result().orElseThrow();
    }

    @Test
    void givenAnAnswerByteByByte_thenItsRowsAreRead() {
        row(1);
        ServerMessages.notice(answer, new SqlError("00000", "ignored"));
        row(0);
        assertEquals(new InternalQuery.Result(List.of(List.of("\0"), List.of("")), Optional.empty()), read(1));
    }

    @Test
    void givenRowsThatAreTooLargeTogether_thenNoneIsKept() {
        for (int i = 0; i < 50; i++) {
            row(InternalQuery.MAX_BYTES / 40);
        }
        InternalQuery.Result result = read(65_536);
        assertTrue(result.tooLarge());
        assertEquals(List.of(), result.rows());
    }

    @Test
    void givenOneRowThatIsTooLarge_thenItIsSkipped() {
        row(InternalQuery.MAX_BYTES + 1);
        assertTrue(read(65_536).tooLarge());
    }

    @Test
    void givenAHugeNoticeAndAHugeError_thenTheStartOfTheErrorIsKept() {
        String huge = "x".repeat(InternalQuery.MAX_BYTES + 1);
        ServerMessages.notice(answer, new SqlError("00000", huge));
        ServerMessages.error(answer, new SqlError("22023", huge));
        SqlError error = read(65_536).error().orElseThrow();
        assertEquals("22023", error.sqlState());
        assertTrue(error.message().startsWith("xxx") && error.message().length() < 10_000);
    }
}
