package io.spg99.server.member;

import static io.spg99.server.member.NodeFixtures.memberSettings;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.server.settings.NodeRole;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MemberSystemTest {

    @Test
    void givenAMembersSettings_thenItsConfigurationHasThemAndAnnouncesItsRoles() {
        Config settings = ConfigFactory.parseString("spg99.gateway.pool.size = 7");
        Config all =
                NodeFixtures.configOf(memberSettings(Set.of(NodeRole.GATEWAY), "127.0.0.1", 0, List.of(), settings));
        assertEquals(7, all.getInt("spg99.gateway.pool.size"));
        assertEquals(
                List.of(
                        "gateway",
                        "reads-format-17",
                        "reads-format-18",
                        "reads-format-3",
                        "reads-format-5",
                        "reads-format-7",
                        "reads-format-8",
                        "reads-format-9",
                        "reads-format-10",
                        "reads-format-11",
                        "reads-format-12",
                        "reads-format-13",
                        "reads-format-14",
                        "reads-format-15",
                        "reads-format-16",
                        "knows-safekeeper-groups",
                        "ignores-leaving-members",
                        "names-waiting-clients",
                        "sleeps-if-unused"),
                all.getStringList("pekko.cluster.roles"));
    }
}
