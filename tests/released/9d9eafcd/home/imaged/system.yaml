# SPDX-License-Identifier: Apache-2.0
# The image has only links into /usr and the server, so it borrows the node's Python.
name: imaged
client: python3 -S ../faulty/client.py
capabilities: [register]
image: ./image.tar
entrypoint: [/usr/bin/python3, -S, /srv/server.py]
command: [/var/lib/faulty]
env: {BUG: none}
user: '1000:1000'
volumes: [/var/lib/faulty, '/usr:/usr:ro']
working_dir: /srv
stop_signal: SIGINT
hostname: faulty
ports: [7000]
nodes: 1
