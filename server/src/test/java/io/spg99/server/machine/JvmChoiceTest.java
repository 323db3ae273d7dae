package io.spg99.server.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.server.settings.NodeRole;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JvmChoiceTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            compute                                       |   1536 |  2 |  768 | false
            compute                                       |   8192 |  4 | 1024 | false
            compute                                       |  65536 | 16 | 4096 | true
            compute                                       | 524288 | 64 | 8192 | true
            compute gateway control safekeeper pageserver |   1900 |  2 |  928 | false
            compute gateway control safekeeper pageserver |  16384 |  4 | 1024 | true
            gateway                                       |    768 |  2 |  512 | false
            gateway                                       |   1536 |  1 | 1024 | false
            gateway                                       |   2048 |  2 | 1024 | true
            gateway                                       |  16384 |  4 | 4096 | true
            pageserver                                    |   2048 |  2 | 1024 | false
            pageserver                                    |   8192 |  2 | 2048 | true
            control safekeeper                            |   8192 |  2 | 1024 | false
            """)
    void theHeapAndTheCollectorFollowTheRolesAndTheMachine(
            String words, long mebibytes, int cpus, long heap, boolean usesG1) {
        Set<NodeRole> roles = Stream.of(words.split(" ", -1))
                .map(word -> NodeRole.valueOf(word.toUpperCase(Locale.ROOT)))
                .collect(Collectors.toSet());
        assertEquals(new JvmChoice(heap, usesG1), JvmChoice.of(roles, mebibytes << 20, cpus));
    }
}
