# shellcheck shell=sh
# SPDX-License-Identifier: Apache-2.0
# For the scripts beside it: a web application on loopback, in a temporary directory that becomes
# the current one. $app is the first argument: where the application is installed, such as NAME/app
# of tests/applications/real/install.
app=$(cd "${1:?the directory of the application is missing}" && pwd) || exit 2
PATH=$app/bin:$PATH
work=$(mktemp -d)
cd "$work" || exit 2
server=
trap '[ -z "$server" ] || kill -KILL "$server"; rm -rf "$work"' EXIT

http() { curl -sS --noproxy '*' -H 'Content-Type: application/json' "$@"; }

give_up() {
    echo "$1" >&2
    tail -n 20 server.log >&2
    exit 2
}

# serve URL COMMAND...: starts the server, and waits until that URL responds.
serve() {
    ready=$1
    shift
    ! http "$ready" >/dev/null 2>&1 || give_up "another server has $ready"
    "$@" >server.log 2>&1 &
    server=$!
    for _ in $(seq 300); do
        ! http -f "$ready" >/dev/null 2>&1 || return 0
        kill -0 "$server" 2>/dev/null || break
        sleep 1
    done
    give_up 'the server does not start'
}

# The database of pg_virtualenv.
database_url() { echo "postgres://${PGUSER:?}:${PGPASSWORD:?}@127.0.0.1:${PGPORT:?}/${PGDATABASE:?}"; }
