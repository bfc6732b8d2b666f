# shellcheck shell=sh
# SPDX-License-Identifier: Apache-2.0
# For the scripts beside it: Parse Server at $url, with its idempotency option for all paths.
# shellcheck source=tests/real-bugs/scripts/web.sh
. "$(dirname "$0")/web.sh"
url=http://127.0.0.1:21337/parse
serve $url/health "$app/node_modules/parse-server/bin/parse-server" --host 127.0.0.1 --port 21337 \
    --appId a --masterKey not-a-secret --serverURL $url --databaseURI "$(database_url)" \
    --allowClientClassCreation true --idempotencyOptions '{"paths": [".*"], "ttl": 300}'

parse() { http -H 'X-Parse-Application-Id: a' "$@"; }
