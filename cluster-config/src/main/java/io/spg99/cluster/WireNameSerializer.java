package io.spg99.cluster;

import com.fasterxml.jackson.dataformat.cbor.CBORFactory;
import io.spg99.base.actor.WireNames;
import java.util.Optional;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.jackson.JacksonObjectMapperProvider;
import org.apache.pekko.serialization.jackson.JacksonSerializer;

/** Writes the same bytes as Pekko's serializer for CBOR, under its identifier, but with {@link WireNames} as manifests. */
public final class WireNameSerializer extends JacksonSerializer {

    public WireNameSerializer(ExtendedActorSystem system, String bindingName) {
        super(
                system,
                bindingName,
                JacksonObjectMapperProvider.get(system).getOrCreate(bindingName, Optional.of(new CBORFactory())));
    }

    @Override
    public String manifest(Object message) {
        return WireNames.wireName(super.manifest(message));
    }

    @Override
    public Object fromBinary(byte[] bytes, String manifest) {
        return super.fromBinary(bytes, WireNames.className(manifest));
    }
}
