package io.spg99.server.member;

import com.typesafe.config.Config;
import io.spg99.server.settings.MemberSettings;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.SettingsFile;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class NodeFixtures {

    private NodeFixtures() {}

    public static MemberSettings memberSettings(
            Set<NodeRole> roles, String host, int port, List<String> seeds, Config settings) {
        return new MemberSettings(roles, host, host, port, seeds, Optional.empty(), settings, 0);
    }

    public static <T> ActorSystem<T> beginMember(
            MemberSettings settings, Behavior<T> guardian, Map<String, Object> own) {
        return MemberSystem.begin(settings, guardian, SettingsFile.withDefaults(settings.settings()), own);
    }

    static Config configOf(MemberSettings settings) {
        return MemberSystem.config(settings, SettingsFile.withDefaults(settings.settings()), Map.of());
    }
}
