-- SPDX-License-Identifier: Apache-2.0
-- index-row.c binds the parameters.
INSERT INTO run(path, stamp, status, scenario, system, workload, provider, bug, seed, reason,
 started, ended, ok, failed, unknown, doubtful, resolved, rate, recovery, bytes, files,
 measured, throughput, outage, knobs, words)
 SELECT :path, :stamp, :status, :scenario, :system, :workload, :provider, :bug, :seed, :reason,
 coalesce(written, :started), coalesce(written, :ended), :ok, :failed, :unknown, :doubtful,
 :resolved, :rate, :recovery, :bytes, :files, :measured, :throughput, :outage,
 coalesce(:knobs, ''), :words
 -- All deterministic runs have the same date inside, so they count from when they were written.
 FROM (SELECT CASE WHEN :deterministic
  THEN strftime('%Y-%m-%dT%H:%M:%SZ', CAST(:stamp AS INTEGER), 'unixepoch') END AS written)
