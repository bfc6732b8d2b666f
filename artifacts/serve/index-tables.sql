-- SPDX-License-Identifier: Apache-2.0
PRAGMA foreign_keys = ON;
CREATE TABLE IF NOT EXISTS run(id INTEGER PRIMARY KEY, path TEXT UNIQUE,
 stamp TEXT, status TEXT, scenario TEXT, system TEXT, workload TEXT,
 provider TEXT, bug TEXT, seed TEXT, reason TEXT, phase TEXT, fault TEXT,
 started TEXT, ended TEXT, ok INTEGER, failed INTEGER, unknown INTEGER,
 doubtful INTEGER, resolved INTEGER, rate REAL, recovery REAL,
 bytes INTEGER, files INTEGER, measured INTEGER, throughput REAL,
 outage REAL, canary TEXT, knobs TEXT, words TEXT);
CREATE INDEX IF NOT EXISTS run_started ON run(started);
CREATE INDEX IF NOT EXISTS run_scenario ON run(scenario, started);
CREATE TABLE IF NOT EXISTS checker(run INTEGER REFERENCES run(id) ON
 DELETE CASCADE, checker TEXT, verdict TEXT, reason TEXT,
 PRIMARY KEY(run, checker)) WITHOUT ROWID;
CREATE INDEX IF NOT EXISTS checker_name ON checker(checker, verdict);
CREATE TABLE IF NOT EXISTS campaign(path TEXT PRIMARY KEY, stamp TEXT, kind TEXT,
 system TEXT, suite TEXT, provider TEXT, bug TEXT, part INTEGER, created TEXT,
 knobs TEXT, failed INTEGER);
CREATE TABLE IF NOT EXISTS attempt(campaign TEXT REFERENCES campaign(path) ON
 DELETE CASCADE, scenario TEXT, name TEXT, status TEXT, canary INTEGER, commit_id TEXT);
CREATE INDEX IF NOT EXISTS attempt_run ON attempt(name, scenario);
CREATE TABLE IF NOT EXISTS finding(id TEXT, signature TEXT, PRIMARY KEY(id, signature));
CREATE VIEW IF NOT EXISTS canary AS SELECT scenario, name, status FROM attempt WHERE canary;
CREATE INDEX IF NOT EXISTS campaign_series ON campaign(system, kind, suite, created);
