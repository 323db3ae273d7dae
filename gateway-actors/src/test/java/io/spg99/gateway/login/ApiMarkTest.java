package io.spg99.gateway.login;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

class ApiMarkTest {

    @Test
    void givenAMark_whenAnotherNodeChecksIt_thenOnlyThatOfTheSamePlatformMatches() {
        ApiMark mark = new ApiMark("our-secret");
        assertTrue(mark.matches(List.of(new ApiMark("our-secret").protocolOption())));
        assertFalse(mark.matches(List.of(new ApiMark("another").protocolOption())));
        assertFalse(mark.matches(List.of()));
        assertFalse(mark.protocolOption().contains("our-secret"));
    }
}
