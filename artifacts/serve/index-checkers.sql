-- SPDX-License-Identifier: Apache-2.0
-- ?1 path, ?2 the manifest.
INSERT OR IGNORE INTO checker SELECT (SELECT id FROM run WHERE path = ?1),
 value->>'checker', value->>'verdict',
 coalesce(nullif(value->>'reason', ''), value->>'$.witness.text')
 FROM json_each(?2, '$.checkers') WHERE value->>'checker' IS NOT NULL
