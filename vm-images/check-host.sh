#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Fails with one line unless this host can build the guest image, whose kernel
# and programs are packages of Debian.  Downloads nothing.

for file in /etc/os-release /usr/lib/os-release; do
    # shellcheck disable=SC1090 # the host's
    [ -r "$file" ] && . "$file" && break
done
[ "${ID-}" != debian ] || exit 0
# Some derivatives have Debian's kernel.
kernel=linux-image-cloud-$(dpkg --print-architecture 2>/dev/null)
! apt-cache show "$kernel" 2>/dev/null | grep -q '^Package: ' || exit 0
echo "building the guest image needs Debian, and this host is ${PRETTY_NAME:-another system}." \
    "These work here: local nodes (--provider local), ordeal-check, and an image" \
    "that was built on Debian (ORDEAL_IMAGE=DIRECTORY; see docs/INSTALL.md)" >&2
exit 1
