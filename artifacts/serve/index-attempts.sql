-- SPDX-License-Identifier: Apache-2.0
-- ?1 path, ?3 gate.json. A bundle may have moved, so only its name of 21 bytes is kept.
INSERT INTO attempt SELECT ?1, json_extract(r.value, '$.scenario'),
 substr(json_extract(a.value, '$.bundle'), -21), json_extract(a.value, '$.status'),
 json_extract(r.value, '$.canary') IS NOT NULL, json_extract(?3, '$.commit')
 FROM json_each(?3, '$.rows') AS r, json_each(r.value, '$.attempts') AS a
