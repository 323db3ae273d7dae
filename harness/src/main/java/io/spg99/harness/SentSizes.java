package io.spg99.harness;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.WrappedMessage;
import org.apache.pekko.remote.artery.RemoteInstrument;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs inside a test's node, and logs the size of each frame that is the largest so far for its class of message. */
public final class SentSizes extends RemoteInstrument {

    /** The line for a node's file. */
    public static final String SETTING =
            "pekko.remote.artery.advanced.instruments = [\"%s\"]\n".formatted(SentSizes.class.getName());

    private static final Logger LOG = LoggerFactory.getLogger(SentSizes.class);
    private static final Pattern LINE = Pattern.compile("largest frame: message=(\\S+) bytes=(\\d+)");

    /** Pekko reserves the numbers below 8. */
    private static final byte IDENTIFIER = 31;

    private final Map<Class<?>, Integer> largest = new ConcurrentHashMap<>();

    /** Returns the bytes of the largest frame of each class that the node with this data directory has sent. */
    public static Map<String, Long> read(Path data) throws IOException {
        return LINE.matcher(NodeLogs.read(data))
                .results()
                .collect(Collectors.toMap(line -> line.group(1), line -> Long.parseLong(line.group(2)), Math::max));
    }

    @Override
    public byte identifier() {
        return IDENTIFIER;
    }

    @Override
    public void remoteMessageSent(ActorRef recipient, Object message, ActorRef sender, int size, long time) {
        Class<?> type = WrappedMessage.unwrap(message).getClass();
        if (size > largest.getOrDefault(type, 0)) {
            largest.put(type, size);
            LOG.info("largest frame: message={} bytes={}", type.getName(), size);
        }
    }

    @Override
    public void remoteWriteMetadata(ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

    @Override
    public void remoteReadMetadata(ActorRef recipient, Object message, ActorRef sender, ByteBuffer buffer) {}

    @Override
    public void remoteMessageReceived(ActorRef recipient, Object message, ActorRef sender, int size, long time) {}
}
