-- SPDX-License-Identifier: Apache-2.0
-- ?1 path, ?2 stamp, ?3 the manifest.  A manifest.json of another program has no scenario.
INSERT INTO run SELECT NULL, ?1, ?2,
 CASE WHEN json_extract(m, '$.scenario') IS NULL OR json_extract(m, '$.ordeal') IS NULL THEN 'foreign'
  WHEN json_extract(m, '$.status') IN ('passed', 'insufficient', 'unknown', 'infra',
  'dirty', 'internal', 'violation') THEN json_extract(m, '$.status') ELSE 'damaged' END,
 json_extract(m, '$.scenario'), json_extract(m, '$.system'), json_extract(m, '$.workload'), json_extract(m, '$.provider'), json_extract(m, '$.bug'),
 json_extract(m, '$.seed'), coalesce(json_extract(m, '$.diagnosis.headline'),
  (SELECT group_concat(json_extract(value, '$.checker'), ', ')
   FROM json_each(m, '$.checkers') WHERE json_extract(value, '$.verdict') = 'invalid'),
  json_extract(m, '$.reasons[0].text')), NULL, NULL,
 coalesce(written, json_extract(m, '$.started_at')), coalesce(written, json_extract(m, '$.ended_at')),
 (SELECT sum(json_extract(value, '$.ok')) FROM json_each(m, '$.attempts')),
 (SELECT sum(json_extract(value, '$.fail')) FROM json_each(m, '$.attempts')),
 (SELECT sum(json_extract(value, '$.unknown')) FROM json_each(m, '$.attempts')),
 json_extract(m, '$.ambiguous'), json_extract(m, '$.resolved'),
 (SELECT sum(json_extract(value, '$.ok')) FROM json_each(m, '$.attempts')) * 1e9 /
  (SELECT max(json_extract(value, '$.duration_ns')) FROM json_each(m, '$.phases')
   WHERE json_extract(value, '$.phase') = 'load'),
 (SELECT max(json_extract(value, '$.recovery_seconds'))
  FROM json_each(m, '$.checkers') WHERE json_extract(value, '$.verdict') = 'valid'),
 (SELECT sum(json_extract(value, '$.size')) FROM json_each(m, '$.files')),
 json_array_length(m, '$.files'),
 json_type(m, '$.figures') IS NOT NULL AND json_type(m, '$.service') IS NOT NULL,
 json_extract(m, '$.figures.throughput'),
 CASE json_type(m, '$.service') WHEN 'object' THEN coalesce(json_extract(m, '$.service.outages[0].to_ns')
  - json_extract(m, '$.service.outages[0].from_ns'), 0) / 1e9 END,
 NULL, (SELECT coalesce(group_concat(value, ' '), '') FROM (SELECT b.value
  FROM json_each(?3, '$.options') AS a, json_each(?3, '$.options') AS b
  WHERE a.value = '--knob' AND b.key = a.key + 1 ORDER BY 1)),
 (SELECT group_concat(atom, char(10)) FROM json_tree(json_array(json_extract(m, '$.diagnosis'),
   json_extract(m, '$.findings'), json_extract(m, '$.suspects'), json_extract(m, '$.reasons'),
   json((SELECT json_group_array(json_object('text', json_extract(value, '$.text')))
    FROM json_each(m, '$.properties')
    WHERE json_extract(value, '$.state') = 'violated'))))
  WHERE key IN ('anomaly', 'headline', 'signature', 'checker', 'text', 'fault'))
 FROM (SELECT ?3 AS m,
  -- All deterministic runs have the same date inside, so they count from when they were written.
  CASE WHEN json_extract(?3, '$.provider') = 'deterministic'
   THEN strftime('%Y-%m-%dT%H:%M:%SZ', CAST(?2 AS INTEGER), 'unixepoch') END AS written)
