# SPDX-License-Identifier: Apache-2.0
# What OVSDB documents, as known findings (docs/FOUND.md).
- signature: "client error: unknown_database"
  faults: [membership]
  link: https://www.openvswitch.org/support/dist-docs/ovsdb-server.1.html
  note: a server that has left its cluster stops serving the database (cluster/leave)
