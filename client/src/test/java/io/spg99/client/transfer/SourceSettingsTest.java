package io.spg99.client.transfer;

import static io.spg99.client.transfer.TransferFixtures.assumed;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SourceSettingsTest {

    @ParameterizedTest
    @CsvSource(textBlock = """
            en_US.UTF-8,                false
            en-US,                      false
            English_United States.1252, false
            de_DE.UTF-8,                true
            German_Germany.1252,        true
            """)
    void aMissingLocaleOfDatesStopsAnImport_unlessItIsEnglish(String locale, boolean stops) {
        SourceSettings settings =
                new SourceSettings(List.of(new SourceSettings.Setting(Optional.empty(), "lc_time", locale)));

        List<ImportFinding> findings = settings.findings(Roles.named(List.of(), List.of()), assumed());

        assertEquals(stops, findings.stream().anyMatch(finding -> finding.line().contains("the import stops")));
    }
}
