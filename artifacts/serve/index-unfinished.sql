-- SPDX-License-Identifier: Apache-2.0
-- ?1 path, ?2 status, ?3 status.json, ?4 name of the run: a time.
INSERT INTO run(path, stamp, status, scenario, system, seed, phase, fault,
 ok, failed, unknown, started) SELECT ?1, '', ?2, json_extract(s, '$.scenario'),
 json_extract(s, '$.system'), json_extract(s, '$.seed'), json_extract(s, '$.phase'),
 nullif(json_extract(s, '$.faults.current'), ''), json_extract(s, '$.attempts.ok'),
 json_extract(s, '$.attempts.fail'), json_extract(s, '$.attempts.unknown'),
 strftime('%Y-%m-%dT%H:%M:%SZ', substr(?4, 1, 4) || '-' ||
  substr(?4, 5, 2) || '-' || substr(?4, 7, 2) || 'T' || substr(?4, 10, 2)
  || ':' || substr(?4, 12, 2) || ':' || substr(?4, 14, 2))
 FROM (SELECT ?3 AS s)
