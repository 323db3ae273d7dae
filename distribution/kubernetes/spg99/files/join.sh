#!/bin/sh
# Runs before each node, and joins the platform unless the node has joined.
pod=/run/secrets/spg99
if [ -e "$pod/token" ]; then
    # Without any revoked certificate, a restart needs no second JVM.
    [ ! -e "$SPG99_NODE_DATA/pki/ca.crt" ] || [ -s "$pod/revoked" ] || exit 0
    exec spg99 join --config /etc/spg99/node.conf --pod "$pod"
fi

# With join.automatic=false, the Secret spg99-tokens has a one-time token for this pod.
token=$pod/$POD_NAME

# A node that has joined has the CA's certificate. The first control node creates the CA, unless it has a token.
[ ! -e "$SPG99_NODE_DATA/pki/ca.crt" ] || exit 0
[ "$POD_NAME" != spg99-control-0 ] || [ -e "$token" ] || exit 0

# The first process of a container ignores a signal for which it has no handler.
trap 'exit 143' TERM
# The script waits instead of failing, because Kubernetes would restart it after up to five minutes.
[ -e "$token" ] || echo "Waiting for a token. Run create-tokens.sh to put one into the Secret spg99-tokens."
until [ -e "$token" ]; do
    sleep 1
done
until spg99 join --config /etc/spg99/node.conf --token-file "$token"; do
    echo "Trying again in 10 s. If the token is used or has expired, run create-tokens.sh again."
    sleep 10
done
