# shellcheck shell=bash disable=SC2034
# Translates the command 'postgres' for 'spg99 dev'.

# parameter <NAME=VALUE>
parameter() {
    local name=${1%%=*} value=${1#*=}
    [[ $1 == ?*=* ]] || fail "the parameter $name needs a value, as in 'postgres -c $name=VALUE'."
    name=${name//-/_}
    case ${name,,} in
        port) PGPORT=$value ;;
        data_directory) PGDATA=$value ;;
        listen_addresses)
            case ${value//[\'\"]/} in
                '*' | *0.0.0.0*) ;;
                '' | *,*) fail "listen_addresses must be * or one address." ;;
                *) export SPG99_BIND=${value//[\'\"]/} ;;
            esac
            ;;
        *) options+=("--parameter=$name=$value") ;;
    esac
}

# translate <argument of postgres>...: adds to options.
translate() {
    local letter OPTIND=1
    while getopts :c:-:B:D:N:S:d:h:k:p:EFeil letter; do
        case $letter in
            c | -) parameter "$OPTARG" ;;
            B) parameter "shared_buffers=$OPTARG" ;;
            D) parameter "data_directory=$OPTARG" ;;
            N) parameter "max_connections=$OPTARG" ;;
            S) parameter "work_mem=$OPTARG" ;;
            d) parameter log_min_messages=debug ;;
            h) parameter "listen_addresses=$OPTARG" ;;
            k) parameter "unix_socket_directories=$OPTARG" ;;
            p) parameter "port=$OPTARG" ;;
            E) parameter log_statement=all ;;
            F) parameter fsync=off ;;
            e) parameter datestyle=dmy ;;
            # The container has TCP and TLS anyway.
            i | l) ;;
            :) fail "the option -$OPTARG of postgres needs a value." ;;
            *) fail "postgres has no option -$OPTARG here. Set a parameter with -c NAME=VALUE." ;;
        esac
    done
    shift $((OPTIND - 1))
    [ $# = 0 ] || fail "postgres has no argument ${1%%=*}. Put -c before each NAME=VALUE."
    [[ ${PGPORT:-0} =~ ^[0-9]+$ ]] || fail "PGPORT and the parameter port must be numbers."
    options+=(--gateway-port "${PGPORT:-5432}")
}
