-- SPDX-License-Identifier: Apache-2.0
-- ?1 path, ?2 stamp, ?3 the manifest.  A manifest.json of another program has no scenario.
INSERT INTO run SELECT NULL, ?1, ?2,
 CASE WHEN m->>'scenario' IS NULL OR m->>'ordeal' IS NULL THEN 'foreign'
  WHEN m->>'status' IN ('passed', 'insufficient', 'unknown', 'infra',
  'dirty', 'internal', 'violation') THEN m->>'status' ELSE 'damaged' END,
 m->>'scenario', m->>'system', m->>'workload', m->>'provider', m->>'bug',
 m->>'seed', coalesce(m->>'$.diagnosis.headline',
  (SELECT group_concat(value->>'checker', ', ')
   FROM json_each(m, '$.checkers') WHERE value->>'verdict' = 'invalid'),
  m->>'$.reasons[0].text'), NULL, NULL, m->>'started_at', m->>'ended_at',
 (SELECT sum(value->>'ok') FROM json_each(m, '$.attempts')),
 (SELECT sum(value->>'fail') FROM json_each(m, '$.attempts')),
 (SELECT sum(value->>'unknown') FROM json_each(m, '$.attempts')),
 m->>'ambiguous', m->>'resolved',
 (SELECT sum(value->>'ok') FROM json_each(m, '$.attempts')) * 1e9 /
  (SELECT max(value->>'duration_ns') FROM json_each(m, '$.phases')
   WHERE value->>'phase' = 'load'),
 (SELECT max(value->>'recovery_seconds')
  FROM json_each(m, '$.checkers') WHERE value->>'verdict' = 'valid'),
 (SELECT sum(value->>'size') FROM json_each(m, '$.files')),
 json_array_length(m, '$.files') FROM (SELECT ?3 AS m)
