-- SPDX-License-Identifier: Apache-2.0
-- ?1 path, ?2 the manifest.
INSERT OR IGNORE INTO checker SELECT (SELECT id FROM run WHERE path = ?1),
 json_extract(value, '$.checker'), json_extract(value, '$.verdict'),
 coalesce(nullif(json_extract(value, '$.reason'), ''), json_extract(value, '$.witness.text'))
 FROM json_each(?2, '$.checkers') WHERE json_extract(value, '$.checker') IS NOT NULL
