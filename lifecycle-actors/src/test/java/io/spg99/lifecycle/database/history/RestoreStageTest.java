package io.spg99.lifecycle.database.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.lifecycle.database.history.RestoreStage.Trigger;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestoreStageTest {

    private static final String EXPECTED = """
            stage             CHECK     TRY     QUIESCE    FREEZE            SEAL     SEALED     RETRY  REPLACED  GIVE_UP
            IDLE              CHECKING  -       QUIESCING  -                 SEALING  -          -      -         IDLE
            CHECKING          -         TRYING  QUIESCING  -                 -        -          IDLE   -         IDLE
            TRYING            -         -       QUIESCING  -                 -        -          IDLE   -         IDLE
            QUIESCING         -         -       -          QUIESCING_FROZEN  SEALING  -          -      -         IDLE
            QUIESCING_FROZEN  -         -       -          -                 SEALING  -          -      -         IDLE
            SEALING           -         -       -          -                 -        SWITCHING  IDLE   -         IDLE
            SWITCHING         -         -       -          SWITCHING_FROZEN  -        -          -      IDLE      IDLE
            SWITCHING_FROZEN  -         -       -          -                 -        -          -      IDLE      IDLE
            """;

    @Test
    void everyPairOfAStageAndATriggerHasItsNextStageOrThrows() {
        List<List<String>> rows =
                EXPECTED.lines().map(line -> List.of(line.split(" +", -1))).toList();
        for (RestoreStage stage : RestoreStage.values()) {
            List<String> row = rows.stream()
                    .filter(cells -> cells.getFirst().equals(stage.name()))
                    .findFirst()
                    .orElseThrow();
            for (Trigger trigger : Trigger.values()) {
                String next = row.get(rows.getFirst().indexOf(trigger.name()));
                if (next.equals("-")) {
                    assertThrows(IllegalStateException.class, () -> stage.after(trigger), stage + " " + trigger);
                } else {
                    assertEquals(next, stage.after(trigger).name(), stage + " " + trigger);
                }
            }
        }
    }
}
