package io.spg99.cluster.downing;

import java.io.NotSerializableException;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.cluster.ClusterHeartbeatSender;
import org.apache.pekko.cluster.GossipEnvelope;
import org.apache.pekko.cluster.protobuf.ClusterMessageSerializer;
import org.apache.pekko.protobufv3.internal.ByteString;
import org.apache.pekko.protobufv3.internal.UnknownFieldSet;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * Pads Pekko's gossip and some of its heartbeats, so that a machine that loses only large packets looks like a lost one.
 * A TCP connection stalls only at its first large packet. Without padding, the links of such a machine fail far apart, and
 * {@link FewestDowned} may down the healthy end of the first one.
 *
 * <pre>
 * padded                   so that
 * every fourth heartbeat   all links of the machine fail soon, and together
 * gossip                   the machine is never heard, and is the end that is downed however late a link is detected
 * </pre>
 *
 * <p>The padding is a field that Protocol Buffers skips, so Pekko's own serializer reads these messages too.
 */
public final class PaddingSerializer extends SerializerWithStringManifest {

    /** This fills a jumbo frame, and still fits into TCP's initial window of ten usual packets. */
    private static final int PADDING_BYTES = 9216;

    /** Heartbeats are most of an idle node's traffic. A member sends the same number to all others at once. */
    private static final int HEARTBEATS_PER_PADDING = 4;

    /** Pekko's messages have no field with this number. */
    private static final int UNUSED_FIELD = 9999;

    private static final byte[] PADDING = UnknownFieldSet.newBuilder()
            .addField(
                    UNUSED_FIELD,
                    UnknownFieldSet.Field.newBuilder()
                            .addLengthDelimited(ByteString.copyFrom(new byte[PADDING_BYTES]))
                            .build())
            .build()
            .toByteArray();

    private final SerializerWithStringManifest pekko;

    /** Called by Pekko. */
    public PaddingSerializer(ExtendedActorSystem system) {
        this.pekko = new ClusterMessageSerializer(system);
    }

    @Override
    public int identifier() {
        return pekko.identifier();
    }

    @Override
    public String manifest(Object message) {
        return pekko.manifest(message);
    }

    @Override
    public byte[] toBinary(Object message) {
        byte[] bytes = pekko.toBinary(message);
        if (bytes.length >= PADDING_BYTES || !isPadded(message)) {
            return bytes;
        }
        byte[] padded = new byte[bytes.length + PADDING.length];
        System.arraycopy(bytes, 0, padded, 0, bytes.length);
        System.arraycopy(PADDING, 0, padded, bytes.length, PADDING.length);
        return padded;
    }

    /** The members of a settled cluster exchange only the version of their gossip, which is another message. */
    private static boolean isPadded(Object message) {
        return message instanceof GossipEnvelope
                || (message instanceof ClusterHeartbeatSender.Heartbeat heartbeat
                        && heartbeat.sequenceNr() % HEARTBEATS_PER_PADDING == 0);
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
        return pekko.fromBinary(bytes, manifest);
    }
}
