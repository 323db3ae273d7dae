package io.spg99.server.member;

import io.spg99.cluster.downing.MemberStandings;
import io.spg99.server.member.Presence.Facts;
import io.spg99.server.member.Presence.Stage;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.Zones;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;

/**
 * A member of the cluster, as this node sees it now. Pekko tells members only each other's roles and version, so the
 * name and the other facts travel as roles.
 *
 * @param named false for the guests of {@code dev}, which are listed under their host and only while they run
 * @param uid   of its ActorSystem; each start has a new one
 * @param since when this node saw the stage or the reachability change, in milliseconds of the epoch
 */
public record SeenMember(
        String name, boolean named, long uid, Facts facts, Stage stage, boolean reachable, long since) {

    private static final String NAME = "name=";
    private static final String GATEWAY_PORT = "gateway-port=";

    /** A member with this role runs a {@code NodeRegistry}. The guests of {@code dev} do not. */
    private static final String DRAINABLE = "drainable";

    /** A member with this role answers the questions of a node that waits for its turn to stop. */
    static final String STOPS_IN_TURN = "stops-in-turn";

    static List<String> rolesOfNode(String name) {
        return List.of(NAME + name, DRAINABLE, STOPS_IN_TURN, MemberStandings.ROLE);
    }

    static String roleOfGatewayPort(String port) {
        return GATEWAY_PORT + port;
    }

    public static SeenMember of(Member member, boolean reachable, long now) {
        Set<String> roles = member.getRoles();
        String host = member.address().getHost().orElse("");
        Optional<String> name = value(roles, NAME);
        Facts facts = new Facts(
                host + ":" + member.address().getPort().orElse(0),
                words(roles),
                member.appVersion().version(),
                roles.contains(DRAINABLE),
                value(roles, GATEWAY_PORT).map(Integer::parseInt).orElse(0),
                Zones.ofRoles(roles).orElse(""));
        long uid = member.uniqueAddress().longUid();
        return new SeenMember(name.orElse(host), name.isPresent(), uid, facts, stage(member.status()), reachable, now);
    }

    public static String nameOf(Member member) {
        return of(member, true, 0).name();
    }

    public SeenMember joining() {
        return new SeenMember(name, named, uid, facts, Stage.JOINING, reachable, since);
    }

    public SeenMember withReachable(boolean value, long now) {
        return value == reachable ? this : new SeenMember(name, named, uid, facts, stage, value, now);
    }

    private static Optional<String> value(Set<String> roles, String prefix) {
        return roles.stream()
                .filter(role -> role.startsWith(prefix))
                .map(role -> role.substring(prefix.length()))
                .findFirst();
    }

    /** The compute role includes the generation role. */
    private static List<String> words(Set<String> roles) {
        return Stream.of(NodeRole.values())
                .filter(role -> role != NodeRole.GENERATION || !roles.contains(NodeRole.COMPUTE.word()))
                .map(NodeRole::word)
                .filter(roles::contains)
                .sorted()
                .toList();
    }

    private static Stage stage(MemberStatus status) {
        if (status.equals(MemberStatus.up())) {
            return Stage.UP;
        }
        if (status.equals(MemberStatus.joining()) || status.equals(MemberStatus.weaklyUp())) {
            return Stage.JOINING;
        }
        return status.equals(MemberStatus.down()) || status.equals(MemberStatus.removed()) ? Stage.DOWN : Stage.LEAVING;
    }
}
