#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Exits with 1 if PouchDB Server dies when a client that is no admin tries to create a database:
#   npm install --prefix pouchdb --ignore-scripts pouchdb-server@4.2.0
#   pouchdb-create-crash.sh pouchdb
# shellcheck source=tests/real-bugs/scripts/web.sh
. "$(dirname "$0")/web.sh"
url=http://127.0.0.1:25984
serve $url/ "$app/node_modules/.bin/pouchdb-server" --host 127.0.0.1 --port 25984

http -f -X PUT -d '"not-a-secret"' $url/_config/admins/admin || give_up 'no admin can be added'
http -f -X PUT -u admin:not-a-secret $url/first || give_up 'the admin cannot create a database'
http -X PUT $url/second
! http -f $url/ || exit 0
wait "$server"
server=
grep -B 4 -A 1 '^TypeError' server.log
exit 1
