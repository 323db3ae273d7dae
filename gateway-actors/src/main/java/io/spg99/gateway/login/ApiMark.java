package io.spg99.gateway.login;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Marks a session that the platform's HTTP API opens for one request. The API sends its client other bytes than it gets
 * from the Gateway, and none of a result that it refuses, so the API counts the egress and the Gateway does not.
 *
 * <p>The mark is secret so that no client can exempt its own traffic or claim another address. It travels as a
 * protocol option.
 */
public final class ApiMark {

    /** The ParameterStatus with which a Gateway accepts the mark. Its value is the database to charge. */
    public static final String DATABASE_ID = "spg99.database_id";

    private final String protocolOption;
    private final MockVerifiers mockVerifiers;

    /** @param platformSecret a value that every node has and no tenant sees */
    public ApiMark(String platformSecret) {
        byte[] digest = Sha256.hmac(Sha256.ascii(platformSecret), Sha256.ascii("session of the HTTP API"));
        protocolOption = "_pq_.spg99_api_" + HexFormat.of().formatHex(digest);
        mockVerifiers = new MockVerifiers(Sha256.hmac(Sha256.ascii(platformSecret), Sha256.ascii("unknown users")));
    }

    /** These are the same on every Gateway and after a restart, as the salt of a real user is. */
    public MockVerifiers mockVerifiers() {
        return mockVerifiers;
    }

    /** The name of the option in the startup packet. */
    public String protocolOption() {
        return protocolOption;
    }

    /** The name of an option that tells the Gateway the address of the API's own client. */
    public String clientOption(InetAddress client) {
        return protocolOption + "_" + NetUtil.bytesToIpAddress(client.getAddress());
    }

    /** Returns the address in an option from {@link #clientOption}; empty for any other option. */
    public Optional<InetAddress> client(String option) {
        int end = protocolOption.length();
        return option.length() > end + 1 && matches(List.of(option.substring(0, end)))
                ? Optional.ofNullable(NetUtil.createInetAddressFromIpAddressString(option.substring(end + 1)))
                : Optional.empty();
    }

    /** Whether these options of a startup packet are exactly the mark. */
    public boolean matches(List<String> protocolOptions) {
        return protocolOptions.size() == 1
                && MessageDigest.isEqual(Sha256.ascii(protocolOption), Sha256.ascii(protocolOptions.getFirst()));
    }
}
