#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# heal.sh ADDRESS:PORT: heals the clients' bucket through the admin API, as
# 'mc admin heal --recursive' does, and waits for the end.
set -eu
url=http://$1/minio/admin/v3/heal/ordeal
options='{"recursive":true}'

post() {
    printf 'user = "%s:%s"\n' "${MINIO_ROOT_USER:?}" "${MINIO_ROOT_PASSWORD:?}" |
        curl --config - --fail-with-body -sS --noproxy '*' --aws-sigv4 aws:amz:us-east-1:s3 \
            -H "x-amz-content-sha256: $(printf %s "$options" | sha256sum | cut -d' ' -f1)" \
            --data-binary "$options" "$url?$1"
}

reply=$(post forceStart=true)
# The token may have an index after a colon, which the signature wants encoded.
token=$(echo "$reply" | sed 's/.*"clientToken":"\([^"]*\)".*/\1/; s/:/%3A/')
while reply=$(post "clientToken=$token"); do
    case $reply in
    *'"Summary":"finished"'*) exit 0 ;;
    *'"Summary":"stopped"'*) break ;;
    esac
    sleep 0.5
done
echo "$reply" >&2
exit 1
