# SPDX-License-Identifier: Apache-2.0
# ETags and a setup request: each register is a contact in a CardDAV address book.
name: radicale
packages: [python3-radicale]
nodes: 1
failover: false
start: exec /usr/bin/python3 -m radicale --config '' --hosts 0.0.0.0:5232 --auth-type none --storage-filesystem-folder {data}
ports: [5232]
protocol:
  name: http
  user: demo
  password: not-a-secret
  setup:
    method: MKCOL
    path: /demo/contacts/
    body: >-
      <mkcol xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:carddav"><set><prop>
      <resourcetype><collection/><C:addressbook/></resourcetype></prop></set></mkcol>
  requests:
    register:
      read: {path: '/demo/contacts/{key}.vcf', value: body, match: 'FN:(\d+)', version: 'header:ETag', absent: [404]}
      write:
        method: PUT
        path: /demo/contacts/{key}.vcf
        body: "BEGIN:VCARD\nVERSION:3.0\nUID:{key}\nFN:{value}\nEND:VCARD\n"
      cas:
        method: PUT
        path: /demo/contacts/{key}.vcf
        headers: {If-Match: '{version}'}
        body: "BEGIN:VCARD\nVERSION:3.0\nUID:{key}\nFN:{value}\nEND:VCARD\n"
        mismatch: [412]
      delete: {method: DELETE, path: '/demo/contacts/{key}.vcf', absent: [404]}
