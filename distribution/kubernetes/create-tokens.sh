#!/bin/sh
# Gives a join token to each pod that has not joined its platform: create-tokens.sh [option of kubectl]...
# Only a chart with join.automatic=false needs it. It can be run at any time, and again.
set -eu

fail() {
    echo "create-tokens.sh: $1" >&2
    exit 1
}

condition() {
    echo "{.status.conditions[?(@.type==\"$1\")].status}"
}

# Each line is like: spg99-control-1 initialized=True ready=False
pods=$(kubectl "$@" get pods --selector app.kubernetes.io/name=spg99 --output \
    "jsonpath={range .items[*]}{.metadata.name} initialized=$(condition Initialized) ready=$(condition Ready){\"\\n\"}{end}")
[ -n "$pods" ] || fail "this namespace has no pods of SPG99: name the right one with --namespace"

# A new platform has no ready node, and only its first control node runs.
issuer=$(echo "$pods" | sed -n 's/^\(spg99-control-[0-9]*\) .* ready=True$/\1/p' | head -n 1)
issuer=${issuer:-spg99-control-0}

# spg99-control-0 never waits for a token, but it needs one if it has lost its volume.
waiting=$(echo "$pods" | sed -n -e "/^$issuer /d" -e '/^spg99-control-0 .* ready=False$/s/=True/=/' \
    -e '/initialized=True/!s/ .*//p')
for pod in $(echo "$pods" | sed -n 's/ initialized=True ready=False$//p'); do
    echo "$pod is not ready. If you have removed its node, it gets a token only after you delete it and its claim." >&2
done
[ -n "$waiting" ] || { echo "All pods have joined." && exit 0; }

[ -n "$(kubectl "$@" get secret spg99-tokens --ignore-not-found --output name)" ] ||
    kubectl "$@" create secret generic spg99-tokens >/dev/null

for pod in $waiting; do
    role=$(echo "$pod" | cut -d - -f 2)
    attempts=0
    until token=$(kubectl "$@" exec "$issuer" --container spg99 -- spg99 token create --roles "$role"); do
        attempts=$((attempts + 1))
        [ "$attempts" -lt 60 ] || fail "$issuer creates no token: see 'kubectl describe pod $issuer' and its log"
        echo "Waiting for $issuer to start." >&2
        sleep 5
    done
    # The token is no argument, because all users of this machine can see arguments.
    kubectl "$@" patch secret spg99-tokens --patch-file /dev/stdin >/dev/null <<END
{"stringData": {"$pod": "$token"}}
END
    echo "$pod has a token."
done
echo "Kubernetes can take a minute or two to deliver the tokens to the pods."
