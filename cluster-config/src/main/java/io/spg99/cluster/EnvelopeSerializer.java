package io.spg99.cluster;

import java.io.NotSerializableException;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.cluster.sharding.typed.internal.ShardingSerializer;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * Gives messages to Database actors the same bytes as Pekko's serializer. That one writes directly into the frame, and
 * reports an overflow with an exception that Pekko does not recognise. {@code OversizedMessages} would not hear of it.
 */
public final class EnvelopeSerializer extends SerializerWithStringManifest {

    private final SerializerWithStringManifest pekko;

    public EnvelopeSerializer(ExtendedActorSystem system) {
        this.pekko = new ShardingSerializer(system);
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
        return pekko.toBinary(message);
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
        return pekko.fromBinary(bytes, manifest);
    }
}
