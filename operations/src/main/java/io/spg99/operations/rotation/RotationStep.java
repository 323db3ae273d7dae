package io.spg99.operations.rotation;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;

/**
 * What one node is asked to do with its keys, which are named by their fingerprints. A step names the key that it
 * replaces or uses, so one that comes late or twice changes nothing.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
    @JsonSubTypes.Type(value = RotationStep.Report.class, name = "report"),
    @JsonSubTypes.Type(value = RotationStep.CreateMasterKey.class, name = "create-master-key"),
    @JsonSubTypes.Type(value = RotationStep.SendMasterKey.class, name = "send-master-key"),
    @JsonSubTypes.Type(value = RotationStep.TakeMasterKey.class, name = "take-master-key"),
    @JsonSubTypes.Type(value = RotationStep.DropMasterKey.class, name = "drop-master-key"),
    @JsonSubTypes.Type(value = RotationStep.CreateCa.class, name = "create-ca"),
    @JsonSubTypes.Type(value = RotationStep.SendCa.class, name = "send-ca"),
    @JsonSubTypes.Type(value = RotationStep.TakeCa.class, name = "take-ca"),
    @JsonSubTypes.Type(value = RotationStep.SwitchCa.class, name = "switch-ca"),
    @JsonSubTypes.Type(value = RotationStep.DropCa.class, name = "drop-ca")
})
sealed interface RotationStep {

    /** Changes nothing. */
    record Report() implements RotationStep {}

    record CreateMasterKey(String old) implements RotationStep {}

    /** @param to a node's name; the sender looks up its address and role itself */
    record SendMasterKey(String to) implements RotationStep {}

    /** @param sealedKey sealed with the old master key, so only a control node can read or forge it */
    record TakeMasterKey(String old, String sealedKey) implements RotationStep {
        @Override
        public String toString() {
            return "TakeMasterKey[]";
        }
    }

    /** Fails while the catalog needs that key. */
    record DropMasterKey(String old) implements RotationStep {}

    record CreateCa(String old) implements RotationStep {}

    /** @param to a node's name; only a control node also gets the CA's key */
    record SendCa(String next, String to) implements RotationStep {}

    /**
     * @param signature of the certificate, by the old CA's key, which only control nodes have
     * @param sealedKey sealed with the master key; empty unless the receiver is a control node
     */
    record TakeCa(String old, String certificate, String signature, String sealedKey) implements RotationStep {
        @Override
        public String toString() {
            return "TakeCa[]";
        }
    }

    /** The node gets all its certificates again from that CA. A control node also issues with it from now on. */
    record SwitchCa(String next) implements RotationStep {}

    record DropCa(String ca) implements RotationStep {}
}
