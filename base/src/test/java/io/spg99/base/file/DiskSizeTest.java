package io.spg99.base.file;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskSizeTest {

    @ParameterizedTest
    @CsvSource({
        "100, 40, 40, 100",
        "100, 40, 35, 95",
        "252, 223, 73, 102",
        "100, 39, 40, 100",
        "0, 0, 0, 0",
        "0, 5, 0, 0"
    })
    void theSizeIsWhatIsUsedAndWhatCanStillBeUsed(long total, long free, long usable, long size) {
        assertEquals(size, DiskSize.of(total, free, usable));
    }
}
