/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The timeline of report.html: a lane for each node, one for each link that a
 * fault hit, and the clients' operations, above a list of the same moments.
 * excerpt.c writes its data.  Text from the run enters the page only as
 * textContent.
 *
 * Operations take milliseconds and faults seconds, so the axis can be
 * stretched: each gap between two events of the witness then gets extra width.
 * The view is a range of that stretched time; ticks always show real times.
 */
/* global run */
"use strict";
(() => {
  const { data, shape } = run;
  const root = document.getElementById("timeline");
  const LEFT = 84, RIGHT = 12, ROW = 17, LETTER = 7, LISTED_MAX = 400;
  /* In a long run, a view with more faults or seconds has no lanes. */
  const FAULTS_MAX = 30, SPAN_MAX = 600;
  /* A changed status is noticed within so many seconds. */
  const STATUS_LAG = 2;
  const OUTCOMES = ["ok", "fail", "unknown", "open"];
  const SIGNS = ["\u2713", "\u2717", "?", "?"];
  const OPEN = 3;
  const ROLES = ["unreachable", "primary", "backup", "other"];
  const roleWords = ([role, term]) => ROLES[role] + (term > 0 ? `, term ${term}` : "");
  const { omitted, anchors, reach } = data.timeline;

  /* ---- data, with times in seconds ---- */

  const moments = data.timeline.moments
    .map(([ns, kind, node, text, more]) =>
      ({ time: ns / 1e9, kind, node, text, more }))
    .sort((a, b) => a.time - b.time);
  const end = Math.max(data.end, moments[moments.length - 1]?.time ?? 0, 0.001);
  const ofKind = (...kinds) => moments.filter(m => kinds.includes(m.kind));
  const faults = ofKind("fault"), clients = ofKind("client");
  /* The data has the moments that matter most first. */
  const blamed = data.timeline.moments.find(m => m[1] === "fault")?.[0] / 1e9;
  const claims = ofKind("primary", "role", "sample");
  const healed = m => m.more.to === null ? end : m.more.to / 1e9;
  const names = [...new Set([...data.nodes, ...moments.map(m => m.node),
                             ...faults.flatMap(m => m.more.nodes ?? [])])]
    .filter(name => name !== "")
    .sort((a, b) => a.localeCompare(b, "en", { numeric: true }));

  const findings = data.timeline.findings.map(([operations, ns]) => ({
    time: ns === null ? null : ns / 1e9,
    operations: operations.map(([client, transaction, words, name, asked, wrong,
                                 proof, leftOut, attempts], i) => ({
      label: `#${i + 1} ${transaction > 0 ? `T${transaction}` : `c${client}`}`,
      words, name, asked, wrong, proof, leftOut,
      attempts: attempts.map(([from, to, outcome, node, error, answer, position,
                               event, endEvent]) => ({
        from: from / 1e9, to: to / 1e9, outcome, node, error, answer, position,
        event, endEvent,
      })),
    })),
  }));

  /* The first screen has a crash's stack; its lines show only in a search. */
  const stack = document.getElementById("stack")?.textContent ?? "";
  const isQuoted = m => m.kind === "log" && m.text !== "" &&
    Math.abs(m.time - findings[0]?.time) < 2 && stack.includes(m.text);

  /** A node without power reports nothing, not even its exit. */
  const stops = (m, name) =>
    m.kind === "fault" && m.more.off && m.more.nodes?.includes(name);

  /** The ranges of time in which the page has every change of role. */
  const known = [];
  for (const time of [...anchors].sort((a, b) => a - b)) {
    const last = known[known.length - 1];
    if (last?.to >= time - reach) last.to = time + reach;
    else known.push({ from: time - reach, to: time + reach });
  }

  /** Returns when a node first answered a request that was sent after a time. */
  const servedAfter = (name, time) => Math.min(
    (row => row ? row[0] + row[1] / 1000 : Infinity)(data.points.find(
      ([sent, , outcome, , node]) => sent >= time && outcome === 0 && data.nodes[node] === name)),
    (clients.find(m => m.time >= time && m.more[1] === 0 && m.node === name)?.more[0] ??
     Infinity) / 1e9);

  /** Ends a time of being down or starting with the node's first success. A quick
   *  restart changes no status, so the node then has its last role again. */
  const revive = (r, name, own) => {
    if (r.moment.kind !== "process") return [r];
    const last = own.findLast(m => m.time <= r.from), served = servedAfter(name, r.from);
    const silent = r.words === "starting" && last?.more[0] !== 0;
    const before = { ...r, to: Math.min(r.to, served, silent ? r.from + STATUS_LAG : end) };
    const role = last?.more[0] ?? 0;
    return [before, { ...r, from: served, role: role || ROLES.length,
                      words: role ? roleWords(last.more) : "serving" }];
  };

  /** A node's roles. Statuses come once a second, and only when they change.
   *  So an exit ends a role if one follows soon; else the role has outlived it. */
  const reigns = name => {
    const all = [], own = claims.filter(m => m.node === name);
    let stopped = null;
    for (const m of ofKind("primary", "role", "sample", "process", "fault")) {
      if (m.node !== name && !stops(m, name)) continue;
      const last = all[all.length - 1];
      let role = 0, words = "down";
      if (m.kind === "fault") {
        stopped = m;
      } else if (m.kind !== "process") {
        /* A status that was on its way when the node stopped is out of date. */
        if (stopped && m.time < Math.min(stopped.time + 0.1, healed(stopped))) continue;
        [role, words] = [m.more[0], roleWords(m.more)];
      } else if (typeof m.more === "string" && last?.role === 0) {
        words = "starting";
      } else if (m.more !== true || !last || (last.role !== 0 &&
                 !own.some(next => next.time > m.time && next.time < m.time + STATUS_LAG))) {
        continue;
      }
      if (last && (last.words === words ||
                   (last.role === 0 && words === "unreachable"))) continue;
      /* A node may serve on while its power cut is being injected. */
      if (last) last.to = Math.max(last.from, m.time);
      all.push({ from: m.kind === "fault" ? m.more.injected / 1e9 : m.time,
                 to: end, role, words, moment: m });
    }
    /* If no status has changed since, the node's role is not known. */
    for (const r of all)
      if (r.moment.kind === "fault") r.to = Math.min(r.to, healed(r.moment));
    /* Beyond the last change that the page has, the role is not known. */
    return all.flatMap(r => revive(r, name, own)).flatMap(r => known.filter(k => k.from <= r.from && r.from < k.to)
      .map(k => ({ ...r, to: Math.min(r.to, k.to) }))).filter(r => r.from < r.to);
  };

  const nodes = names.map(name => ({
    name,
    reigns: reigns(name),
    commits: claims.filter(m => m.node === name && m.more[2] > 0),
    faults: faults.filter(m => m.more.nodes?.includes(name)),
    marks: ofKind("process", "digest").filter(m => m.node === name),
    logs: ofKind("log").filter(m => m.node === name),
    attempts: clients.filter(m => m.node === name),
    points: data.points.filter(row => data.nodes[row[4]] === name),
  }));

  /** For each pair of stations the faults on its link; clients count as one. */
  const links = new Map();
  for (const m of faults) {
    const station = name => names.includes(name) ? name : "clients";
    for (const text of m.more.links) {
      const [from, to] = text.split(/<?>/).map(station);
      const key = [from, to].sort().join("\u2013"), all = links.get(key) ?? [];
      const words = `${from} ${text.includes("<") ? "\u2194" : "\u2192"} ${to}`;
      if (!all.some(link => link.moment === m && link.words === words))
        all.push({ moment: m, words });
      links.set(key, all);
    }
  }

  /* ---- the view ---- */

  let finding = findings[0] ?? { time: null, operations: [] };
  let knots = [], extra = 0; /* the witness's times; the width that a gap gains */
  let low = 0, high = end, width = 0;
  let query = "", chosen = null;
  let opening = true, following = false; /* the reader has not moved this view */

  const stretch = time => {
    let gaps = 0;
    for (let i = 1; i < knots.length && knots[i - 1] < time; i++)
      gaps += Math.min(1, (time - knots[i - 1]) / (knots[i] - knots[i - 1]));
    return time + gaps * extra;
  };
  const unstretch = place => {
    let from = 0, to = end;
    for (let i = 0; i < 50; i++) {
      if (stretch((from + to) / 2) < place) from = (from + to) / 2;
      else to = (from + to) / 2;
    }
    return from;
  };
  const xOf = time => LEFT + (stretch(time) - low) / (high - low) * width;
  const placeAt = x => low + (x - LEFT) / width * (high - low);
  const matches = m => query !== "" &&
    `${m.node} ${m.kind} ${m.text}`.toLowerCase().includes(query);
  const line = m => `${m.time.toFixed(3).padStart(9)} s  ${m.node.padEnd(3)} ` +
    (m.kind === "log" ? `${m.more} | ` : "") + m.text +
    (m.kind === "client" ? ` (${OUTCOMES[m.more[1]]}, event ${m.more[2]})` : "");

  const byCount = pairs => pairs.sort((a, b) => b[1] - a[1])
    .map(([name, count]) => `${run.count(count)} ${name}`).join(", ");

  /* ---- elements ---- */

  const element = (parent, tag, text = "", className = "") => {
    const e = document.createElement(tag);
    e.textContent = text;
    if (className) e.className = className;
    return parent.appendChild(e);
  };
  const button = (parent, name, act) => {
    const e = element(parent, "button", name);
    e.addEventListener("click", act);
    return e;
  };
  const region = (e, role, name) => {
    e.tabIndex = 0;
    e.setAttribute("role", role);
    e.setAttribute("aria-label", name);
    return e;
  };

  const tools = element(root, "div", "", "tools");
  const box = region(element(root, "div", "", "lanes"), "group",
                     "Timeline of nodes and operations. The list below has the " +
                     "same as text.");
  const svg = shape(box, "svg", { "aria-hidden": "true" });
  const picked = element(root, "div", "", "picked w");
  const list = region(element(root, "div", "", "moments w"), "region",
                      "events of the timeline");
  const status = element(root, "p", "", "status dim");
  picked.setAttribute("aria-live", "polite");

  /* ---- drawing ---- */

  let y = 0, from = 0, to = 0; /* the next row; the times in view */
  let layer = svg;

  /** Writes as much of the text as fits between x and limit. */
  const label = (x, limit, text, className = "") => {
    const letters = Math.floor((limit - x) / LETTER);
    if (letters < Math.min(text.length, 4) || text === "") return;
    shape(layer, "text", { "x": x, "y": y + 12, "class": className })
      .textContent =
        text.length > letters ? `${text.slice(0, letters - 1)}\u2026` : text;
  };

  /** Returns where the bar begins and ends. 'about' is a moment or a text. */
  const bar = (begin, until, className, about, text = "", least = 2) => {
    const x = Math.max(xOf(begin), LEFT);
    const right = Math.max(Math.min(xOf(until), LEFT + width), x + least);
    const rect = shape(layer, "rect", {
      "x": x, "y": y + 1, "width": right - x, "height": ROW - 3,
      "class": className + (about.kind && matches(about) ? " match" : ""),
    });
    rect.about = about;
    label(x + 3, right, text);
    return [x, right];
  };

  /** A fault's bar begins with its effect. A line leads to it from the start of
   *  its injection, during which the nodes may still serve. */
  const faultBar = (m, className, text) => {
    const effect = Math.min(Math.max(m.more.injected / 1e9, m.time), healed(m));
    const x = Math.max(xOf(m.time), LEFT), right = Math.min(xOf(effect), LEFT + width);
    if (right > x)
      shape(layer, "path", { "d": `M${x} ${y + 4}v8m0 -4H${right}`, "class": "injecting" })
        .about = `${m.more.fault} is being injected`;
    if (effect <= to) bar(effect, healed(m), className, m, text);
  };

  /** Puts bars that overlap into rows of their own. */
  const stacked = (items, momentOf, drawOne) => {
    const top = y, ends = [];
    for (const item of items) {
      const m = momentOf(item);
      if (m.time > to || healed(m) < from) continue;
      let row = ends.findIndex(last => last <= m.time);
      if (row < 0) row = ends.length;
      ends[row] = healed(m);
      y = top + row * ROW;
      drawOne(item);
    }
    y = top + ends.length * ROW;
  };

  /** A mark for each moment, at most one in two pixels, with what fits of its
   *  text before the next. */
  const marks = (all, name, textOf, className = "") => {
    const shown = [];
    for (const m of all) {
      if (m.time < from || m.time > to || (isQuoted(m) && !matches(m))) continue;
      const x = xOf(m.time), last = shown[shown.length - 1];
      if (!last || x - last.x >= 2) shown.push({ x, m });
      else if (!matches(last.m)) last.m = m;
    }
    if (shown.length === 0) return;
    label(10, LEFT, name, "axis");
    shown.forEach(({ x, m }, i) => {
      bar(m.time, m.time, "mark", m);
      label(x + 5, shown[i + 1]?.x ?? LEFT + width, textOf(m), className);
    });
    y += ROW;
  };

  /** Drops the timestamp, the level and the logger, which would fill the space. */
  const gist = m => m.text.replace(/^.*?(\bmsg"?[:=]"|\b[A-Z]{4,5} +\S+ - )/, "")
    .replace(/^(\W*\d\S*\s+)+/, "").replace(/^\W*(INFO|DEBUG|info|debug)\W+/, "");

  const rule = () => {
    shape(layer, "line", { "x1": 0, "x2": LEFT + width, "y1": y + 2, "y2": y + 2,
                           "class": "rule" });
    y += 5;
  };

  const drawNode = node => {
    layer = shape(svg, "g", { "data-node": node.name });
    label(0, LEFT, node.name, "name");
    for (const r of node.reigns)
      if (r.from <= to && r.to >= from)
        bar(r.from, r.to, `role ${["down", "primary"][r.role] ?? ""}`, r.moment,
            r.words);
    y += ROW;
    marks(node.commits, "commit", m => `${m.more[2]}`, "sample");
    const top = y;
    stacked(node.faults, m => m, m => faultBar(m, "fault", m.more.fault));
    if (y > top) {
      const bottom = y;
      y = top;
      label(10, LEFT, "fault", "axis");
      y = bottom;
    }
    marks(node.marks.filter(m => m.kind === "process"), "daemon",
          m => typeof m.more === "boolean" ? `\u25a0 ${m.text}` : "\u25b6 started");
    marks(node.marks.filter(m => m.kind === "digest" && /diverg/.test(data.anomaly)),
          "digest", m => m.text.replace("digest ", ""));
    marks(node.logs, "log", gist);
    rule();
  };

  /** Says what lanes would show if there were room for them. */
  const drawSummary = shown => {
    layer = shape(svg, "g", { "class": "summary" });
    label(LEFT, LEFT + width, `${run.count(shown.length)} faults in ${run.clock(to - from)}. ` +
          "Drag to zoom in, or choose an outage above.", "name");
    y += ROW + 5;
    for (const node of nodes) {
      const kinds = new Map();
      for (const { more } of shown.filter(m => m.more.nodes?.includes(node.name)))
        kinds.set(more.fault, (kinds.get(more.fault) ?? 0) + 1);
      label(0, LEFT, node.name, "name");
      label(LEFT, LEFT + width, byCount([...kinds]) || "no fault");
      y += ROW;
    }
    rule();
  };

  /** A listed outage has its listed length. The rest of the gap around it is the
   *  time for which a fault kept a majority down, or belongs to another fault. */
  const drawOutages = gaps => {
    const overlap = (a, b) => a[0] < b[1] && b[0] < a[1];
    const seen = all => all.filter(span => overlap(span, [from, to]));
    const listed = gap => data.worst.some(outage => overlap(outage, gap));
    if (seen([...gaps, ...data.worst]).length === 0) return;
    layer = shape(svg, "g", { "class": "outages" });
    label(0, LEFT, "outage", "name");
    for (const [begin, until] of seen(gaps).filter(listed))
      bar(begin, until, "role down", `no write succeeded from ${begin} s to ${until} s`);
    for (const [begin, until] of seen([...gaps.filter(gap => !listed(gap)), ...data.worst])) {
      const length = (until - begin).toFixed(1);
      const texts = [`${length} s without service`, `${length} s`, length];
      const room = Math.min(xOf(until), LEFT + width) - Math.max(xOf(begin), LEFT) - 3;
      bar(begin, until, "outage", `${begin.toFixed(3)} s  ${texts[0]}`,
          texts.find(text => text.length * LETTER <= room));
    }
    y += ROW;
    rule();
  };

  const drawLinks = () => {
    const top = y;
    layer = shape(svg, "g", { "class": "links" });
    for (const key of [...links.keys()].sort()) {
      const first = y;
      stacked(links.get(key), link => link.moment, ({ moment: m, words }) => {
        const { cut } = m.more;
        faultBar(m, cut ? "link cut" : "link", `${cut ? "\u2715 " : ""}${words} ${m.more.fault}`);
      });
      if (y === first) continue;
      const bottom = y;
      y = first;
      label(0, LEFT, key, "axis");
      y = bottom;
    }
    if (y > top) rule();
  };

  const drawOperation = o => {
    const words = o.wrong ? "wrong" : o.proof ? "" : "context";
    const room = Math.min(LETTER * (o.words.length + 1), width);
    const seen = o.attempts.filter(a =>
      a.from <= to && (a.outcome === OPEN || a.to >= from));
    let left = Infinity, right = 0;
    if (seen.length === 0) return;
    layer = shape(svg, "g", { "class": "operation" });
    if (o.wrong)
      shape(layer, "rect", { "x": LEFT - 2, "y": y - 1, "width": width + 4,
                             "height": ROW + 1, "class": "wrong" });
    label(0, LEFT, o.label, "axis");
    for (const a of seen) {
      const text = `${a.node} ${SIGNS[a.outcome]} ${a.error}`.trim();
      const span = bar(a.from, a.outcome === OPEN ? end : a.to, OUTCOMES[a.outcome],
                       `${o.words}; ${text}; event ${a.event}`, text, 4);
      left = Math.min(left, span[0]);
      right = Math.max(right, span[1]);
    }
    /* Its words stand beside it, or else below. */
    if (right + room <= LEFT + width) {
      label(right + 5, right + room + 5, o.words, words);
    } else if (left - room >= LEFT) {
      label(left - room, left, o.words, words);
    } else {
      y += ROW;
      label(Math.min(left, LEFT + width - room), LEFT + width, o.words, words);
    }
    y += ROW + 3;
  };

  /** Near the violation the page has every attempt, elsewhere a sample. */
  const drawAttempts = node => {
    const near = time =>
      time >= clients[0]?.time && time <= clients[clients.length - 1]?.time;
    const taken = new Set();
    const one = (begin, until, outcome, about) => {
      if (begin > to || until < from) return;
      const cell = Math.round(xOf(begin) / 2) * 4 + outcome;
      if (taken.has(cell) && !(about.kind && matches(about))) return;
      taken.add(cell);
      bar(begin, until, OUTCOMES[outcome], about, "", 1);
    };
    if (node.attempts.length + node.points.length === 0) return;
    layer = shape(svg, "g", { "class": "clients" });
    label(0, LEFT, `ops at ${node.name}`, "axis");
    for (const [time, ms, outcome, name, , event] of node.points)
      if (!near(time))
        one(time, time + ms / 1000, outcome, `${time} s  ${node.name} ` +
            `${data.functions[name]} (${OUTCOMES[outcome]}, event ${event})`);
    for (const m of node.attempts) one(m.time, m.more[0] / 1e9, m.more[1], m);
    y += ROW;
  };

  /** Ticks at the witness's events if they are stretched, and at round times. */
  const drawAxis = back => {
    const step = run.step(to - from, 10), asClock = data.long && extra === 0;
    const digits = Math.max(extra > 0 ? 3 : 0, run.digits(step));
    const times = extra > 0 ? knots.filter(t => t >= from && t <= to) : [];
    const taken = [];
    for (let i = Math.ceil(from / step); i * step <= to; i++) times.push(i * step);
    layer = svg;
    label(0, LEFT, asClock ? "time" : "seconds", "axis");
    for (const time of times) {
      const text = asClock ? run.clock(time, digits) : time.toFixed(digits);
      const x = xOf(time), room = text.length * LETTER;
      if (taken.some(other => Math.abs(other - x) < room + 6)) continue;
      taken.push(x);
      if (back) shape(back, "line", { "x1": x, "x2": x, "y1": ROW, "y2": y, "class": "tick" });
      label(Math.min(x - room / 2, LEFT + width + RIGHT - room), Infinity, text, "axis");
    }
  };

  const vertical = (time, className) => {
    if (time === null || time < from || time > to) return false;
    const x = xOf(time);
    shape(svg, "line", { "x1": x, "x2": x, "y1": ROW - 2, "y2": y, "class": className,
                         "pointer-events": "none" });
    return true;
  };

  const drawLanes = () => {
    svg.replaceChildren();
    const back = shape(svg, "g", {});
    const shown = faults.filter(m => m.time <= to && healed(m) >= from);
    const dense = data.long && extra === 0 &&
      (shown.length > FAULTS_MAX || to - from > SPAN_MAX);
    y = ROW;
    if (dense) {
      drawSummary(shown);
      drawOutages([]);
    } else {
      if (finding.time === null) drawOutages(data.outages);
      nodes.forEach(drawNode);
      drawLinks();
      finding.operations.forEach(drawOperation);
      nodes.forEach(drawAttempts);
    }
    drawAxis(dense ? null : back);
    vertical(chosen?.time ?? null, "cursor");
    const height = y + ROW, name = finding === findings[0] ? data.anomaly : "violation";
    if (vertical(finding.time, "violation")) {
      y = 0;
      label(Math.max(LEFT, xOf(finding.time) - name.length * LETTER), Infinity, name,
            "violation");
    }
    svg.setAttribute("width", LEFT + width + RIGHT);
    svg.setAttribute("height", height);
    svg.setAttribute("viewBox", `0 0 ${LEFT + width + RIGHT} ${height}`);
  };

  /* ---- the list: a search's matches, or else the nodes' events in view ---- */

  const listable = () => moments.filter(m => query !== "" ? matches(m)
    : m === chosen || (m.kind !== "client" && !isQuoted(m) &&
                       (m.kind !== "digest" || /diverg/.test(data.anomaly))));

  /** Returns the index of the last moment until the chosen one or the violation. */
  const focusIn = all => {
    const at = all.indexOf(chosen), time = chosen?.time ?? finding.time ?? from;
    return at >= 0 ? at : all.filter(m => m.time <= time).length - 1;
  };

  const drawList = () => {
    const all = listable().filter(m => query !== "" || (m.time >= from && m.time <= to));
    const at = focusIn(all);
    const first = Math.max(0, Math.min(at - LISTED_MAX / 2, all.length - LISTED_MAX));
    const left = Object.keys(omitted).filter(kind => omitted[kind] > 0)
      .map(kind => `${omitted[kind]} of kind ${kind}`);
    list.replaceChildren();
    for (const m of all.slice(first, first + LISTED_MAX))
      element(list, "div", line(m), m.kind + (m === chosen ? " chosen" : "")).about = m;
    const row = list.children[at - first];
    list.scrollTop = row ? row.offsetTop - list.clientHeight * 0.7 : 0;
    picked.textContent = chosen ? line(chosen) : "";
    status.textContent = `${from.toFixed(3)} s to ${to.toFixed(3)} s` +
      `${extra > 0 ? ", not to scale" : ""}; ${all.length} ` +
      `${query !== "" ? "matches in the run" : "events"}` +
      `${all.length > LISTED_MAX ? `, ${LISTED_MAX} listed` : ""}. ` +
      (left.length ? `Only in the bundle's files: ${left.join(", ")}. ` : "") +
      "Drag to zoom. Keys: + and - zoom, \u2190 and \u2192 move, \u2191 and \u2193 " +
      "choose an event, / searches.";
  };

  const draw = () => {
    width = Math.max(box.clientWidth, 2 * LEFT) - LEFT - RIGHT;
    from = unstretch(low);
    to = unstretch(high) + 1e-9;
    stretcher.hidden = knots.length < 2;
    stretcher.setAttribute("aria-pressed", extra > 0);
    drawLanes();
    drawList();
    run.emit("view", from, to);
  };

  /* ---- what the reader does ---- */

  const show = (min, max) => {
    const span = Math.min(Math.max(max - min, 1e-4), stretch(end));
    low = Math.max(0, Math.min(min, stretch(end) - span));
    high = low + span;
    draw();
    if (!opening) share();
  };

  const remember = () => run.remember({
    from: +from.toFixed(6), to: +to.toFixed(6), stretch: +extra.toPrecision(6) || "",
    finding: findings.indexOf(finding) > 0 ? findings.indexOf(finding) + 1 : "",
    search: search.value,
  });

  /** Makes the view that of the plots and of the address. */
  const share = () => {
    if (!following) run.emit("zoom", from, to, follow);
    remember();
  };

  const follow = (begin, until) => {
    chosen = null;
    following = true;
    showTimes(begin, until, false);
    following = false;
  };

  /** Keeps 'around' where it is: by default the chosen event or the violation. */
  const zoom = (factor, around = stretch(chosen?.time ?? finding.time ?? -1)) => {
    if (around < low || around > high) around = (low + high) / 2;
    show(around - (around - low) * factor, around + (high - around) * factor);
  };
  const move = part => show(low + part * (high - low), high + part * (high - low));

  const showTimes = (begin, until, stretched) => {
    extra = stretched && knots.length > 1 ? (until - begin) / (knots.length - 1) : 0;
    show(stretch(begin), stretch(until));
  };

  const useFinding = which => {
    const times = which.operations.flatMap(o => o.attempts.flatMap(a => [a.from, a.to]));
    finding = which;
    chosen = null;
    knots = [...new Set(times)].sort((a, b) => a - b);
  };

  /** Shows what the address holds, if that is a view. */
  const showAddress = () => {
    const held = run.recall(), number = name => parseFloat(held.get(name));
    const outage = data.worst[number("outage") - 1];
    if (outage) showTimes(...run.around(outage), false);
    if (!(number("from") < number("to") && number("to") < Infinity)) return;
    useFinding(findings[(number("finding") || 1) - 1] ?? finding);
    extra = Math.min(Math.max(number("stretch") || 0, 0), end);
    search.value = held.get("search") ?? "";
    query = search.value.trim().toLowerCase();
    show(stretch(number("from")), stretch(number("to")));
  };

  /** The witness, with the seconds before it and its fault's begin. A long run
   *  without one shows its worst outage. */
  const showFinding = (which = findings[0] ?? finding) => {
    useFinding(which);
    const times = [...knots];
    if (finding.time === null && knots.length === 0)
      return data.long && data.worst.length > 0
        ? showTimes(...run.around(data.worst[0]), false)
        : showTimes(Math.min(data.load, faults[0]?.time ?? end), end, false);
    if (finding.time !== null) times.push(finding.time);
    if (finding === findings[0]) times.push(...ofKind("witness").map(m => m.time));
    const first = Math.min(...times), last = Math.max(...times);
    const recent = faults.filter(m => m.time < first && m.time > first - 10);
    const fault = recent.find(m => finding === findings[0] && m.time === blamed) ??
      recent.pop();
    const begin = Math.min(first - (knots.length ? 0.5 : 3), (fault?.time ?? end) - 0.2);
    const until = last + (last - begin) * 0.15;
    return showTimes(Math.max(0, begin), Math.min(end, until), true);
  };

  const choose = m => {
    const place = stretch(m.time), half = (high - low) / 2;
    chosen = m;
    if (place < low || place > high) show(place - half, place + half);
    else draw();
  };

  const step = by => {
    const all = listable(), at = focusIn(all);
    const next = all[all[at] === chosen || by > 0 ? at + by : at] ??
      (query !== "" ? all[by > 0 ? 0 : all.length - 1] : undefined);
    if (next) choose(next);
  };

  const actions = [
    ["violation", "v", () => showFinding()],
    ["whole run", "0", () => showTimes(0, end, false)],
    ["closer", "+", () => zoom(0.5)],
    ["wider", "-", () => zoom(2)],
    ["earlier", "ArrowLeft", () => move(-0.25)],
    ["later", "ArrowRight", () => move(0.25)],
    ["stretch witness", "s", () => showTimes(from, to, extra === 0)],
    ["", "ArrowUp", () => step(-1)],
    ["", "ArrowDown", () => step(1)],
    ["", "/", () => search.focus()],
  ];
  const buttons = actions.filter(([name]) => name).map(([name, key, act]) =>
    Object.assign(button(tools, name, act), { title: `key ${key}` }));
  const stretcher = buttons[buttons.length - 1];
  buttons[0].hidden = findings.length === 0;
  const search = Object.assign(element(tools, "input"),
                               { type: "search", placeholder: "search" });
  search.setAttribute("aria-label", "search the timeline");
  search.addEventListener("input", () => {
    query = search.value.trim().toLowerCase();
    draw();
    remember();
  });

  root.addEventListener("keydown", e => {
    const key = e.key === "=" ? "+" : e.key;
    const action = actions.find(([, wanted]) => wanted === key);
    if (e.ctrlKey || e.altKey || e.metaKey) return;
    if (e.target === search && key === "Enter") step(e.shiftKey ? -1 : 1);
    else if (e.target === search && key === "Escape") box.focus();
    else if (action && (e.target !== search || /^Arrow(Up|Down)$/.test(key))) action[2]();
    else return;
    e.preventDefault();
  });

  list.addEventListener("click", e => {
    if (e.target.about && getSelection().isCollapsed) choose(e.target.about);
  });

  let drag = null;
  const pointerX = e => e.clientX - svg.getBoundingClientRect().left;
  box.addEventListener("pointerdown", e => {
    if (e.button !== 0) return;
    drag = { x: pointerX(e), about: e.target.about,
             rect: shape(svg, "rect", { "class": "drag", "height": "100%" }) };
    box.setPointerCapture(e.pointerId);
  });
  box.addEventListener("pointermove", e => {
    const { about } = e.target;
    if (drag) {
      drag.rect.setAttribute("x", Math.min(drag.x, pointerX(e)));
      drag.rect.setAttribute("width", Math.abs(drag.x - pointerX(e)));
    } else if (about) {
      picked.textContent = about.kind ? line(about) : about;
    }
  });
  box.addEventListener("pointerup", e => {
    if (!drag) return;
    const { x, about, rect } = drag, other = pointerX(e);
    drag = null;
    rect.remove();
    if (Math.abs(x - other) > 5)
      show(placeAt(Math.min(x, other)), placeAt(Math.max(x, other)));
    else if (about?.kind) choose(about);
  });
  box.addEventListener("pointercancel", () => {
    drag?.rect.remove();
    drag = null;
  });
  box.addEventListener("wheel", e => {
    if (!e.ctrlKey) return;
    e.preventDefault();
    zoom(e.deltaY > 0 ? 1.25 : 0.8, placeAt(pointerX(e)));
  }, { passive: false });
  addEventListener("resize", draw);
  addEventListener("hashchange", () => {
    if (location.hash === "") showFinding(); /* after Back */
    showAddress();
    if (run.recall().has("outage")) root.scrollIntoView({ block: "nearest" });
  });
  run.on("zoom", follow);

  /* ---- tables ---- */

  /** 'columns' maps each heading to the class of its cells. */
  const table = (parent, columns, rows) => {
    const e = element(parent, "table"), classes = Object.values(columns);
    const head = element(element(e, "thead"), "tr"), body = element(e, "tbody");
    for (const name in columns) element(head, "th", name);
    for (const cells of rows) {
      const row = element(body, "tr");
      cells.forEach((text, i) => {
        const cell = element(row, "td", Array.isArray(text) ? "" : text, classes[i]);
        (Array.isArray(text) ? text : []).forEach((number, k) => {
          cell.append(k > 0 ? " to " : "");
          element(cell, "a", number).href = `#event=${number}`;
        });
      });
    }
  };

  const attemptsTable = (place, f) => {
    const details = element(place, "details");
    element(details, "summary", "Every attempt of these operations");
    table(region(element(details, "div", "", "scroll"), "group", "attempts"),
          { operation: "w", attempt: "n", node: "", from: "n", took: "n", outcome: "",
            answer: "w", events: "n" },
          f.operations.flatMap((o, i) => o.attempts.map((a, k) => [
            k === 0 ? `#${i + 1} ${o.name} ${o.asked}` : "",
            k + 1 + (k > 0 ? o.leftOut : 0), a.node, `${a.from.toFixed(3)} s`,
            a.outcome === OPEN ? "" : `${((a.to - a.from) * 1000).toFixed(1)} ms`,
            `${SIGNS[a.outcome]} ` +
              `${a.outcome === OPEN ? "never answered" : OUTCOMES[a.outcome]} ${a.error}`,
            a.answer + a.position,
            a.outcome === OPEN ? [a.event] : [a.event, a.endEvent],
          ])));
  };

  document.querySelectorAll(".attempts").forEach((place, i) => {
    if (i > 0)
      button(place, "show in the timeline", () => {
        showFinding(findings[i]);
        box.focus();
      });
    if (findings[i].operations.length > 0) attemptsTable(place, findings[i]);
  });
  showFinding();
  opening = false;
  showAddress();
})();
