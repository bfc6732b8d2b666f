/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The plots of report.html, drawn with uPlot from the numbers in the page's
 * element "data".  All have one time axis: zooming one zooms the others, and
 * the timeline.
 * Below each are a lane of faults and one of primaries, or their numbers if
 * there are too many to draw.
 */
"use strict";
(() => {
  const place = document.getElementById("plots");
  const { data } = run;
  const faults = data.timeline.moments.filter(m => m[1] === "fault")
    .map(([from, , , text, more]) =>
      ({ ...more, from: Math.max(from, more.injected) / 1e9,
         to: more.to === null ? data.end : more.to / 1e9, text }))
    .sort((a, b) => a.from - b.from);
  const violated = data.timeline.findings[0]?.[1] ?? null;
  const OUTCOMES = ["ok", "fail", "unknown"];
  const LANE = 15, STRETCHES_MAX = 30, DENSE_POINTS = 4000, BUCKETS_MIN = 40;
  const SPAN_MIN = 0.001;
  /** @type {any[]} */
  const plots = [];
  /** Each gives its plot the data that suits a range of time. */
  const refiners = [];
  let view = [0, 0];
  const shown = document.createElement("output");
  shown.id = "shown";

  /** @param {string} name @returns {string} a colour of the page's style */
  const colour = name =>
    getComputedStyle(document.documentElement).getPropertyValue("--" + name);

  /**
   * @param {string} tag @param {string} text @param {string} [cls]
   * @returns {HTMLElement}
   */
  const element = (tag, text, cls) => {
    const e = document.createElement(tag);
    e.textContent = text;
    if (cls) e.className = cls;
    return e;
  };

  /* ---- lanes below a plot ---- */

  /**
   * One stretch of a lane, with as much of its name as there is room for.
   * @param {any} u @param {number} from @param {number} to
   * @param {number} lane @param {string} name @param {string} kind
   */
  const stretch = (u, from, to, lane, name, kind) => {
    const { left, top, width, height } = u.bbox, ratio = devicePixelRatio;
    const x0 = Math.max(u.valToPos(from, "x", true), left);
    const x1 = Math.min(u.valToPos(to, "x", true), left + width);
    if (x1 < left || x0 > left + width) return;
    const y = top + height + (3 + lane * LANE) * ratio;
    const ctx = u.ctx, tall = (LANE - 2) * ratio, wide = Math.max(x1 - x0, 2);
    ctx.fillStyle = colour(kind === "fault" ? "fault" : "lane");
    ctx.fillRect(x0, y, wide, tall);
    ctx.strokeStyle = colour(kind === "fault" ? "faultline" : "dim");
    ctx.lineWidth = ratio;
    ctx.setLineDash(kind === "fault" ? [4 * ratio, 2 * ratio] : []);
    ctx.strokeRect(x0, y, wide, tall);
    ctx.setLineDash([]);
    if (wide < 20 * ratio) return;
    ctx.save();
    ctx.beginPath();
    ctx.rect(x0, y, wide, tall);
    ctx.clip();
    ctx.fillStyle = colour("fg");
    ctx.font = 10 * ratio + "px system-ui, sans-serif";
    ctx.textAlign = "left";
    ctx.textBaseline = "middle";
    ctx.fillText(name, x0 + 4 * ratio, y + tall / 2);
    ctx.restore();
  };

  /* A node is not shown as primary while a fault has it down. */
  const stops = faults.filter(f => f.stops), reigns = [];
  data.views.forEach(([time, primary], i) => {
    const to = data.views[i + 1] ? data.views[i + 1][0] / 1e9 : data.end;
    const name = "primary " + primary;
    let from = time / 1e9;
    if (primary === "none") return;
    for (const f of stops) {
      if (f.from < from || f.from > to || !f.nodes?.includes(primary)) continue;
      reigns.push({ from, to: f.from, name });
      from = f.to;
    }
    if (from < to) reigns.push({ from, to, name });
  });

  /** @param {any} u @param {any[]} all @returns {any[]} those in view */
  const visible = (u, all) =>
    all.filter(s => s.from <= u.scales.x.max && s.to >= u.scales.x.min);

  /** @param {any} u */
  const lanes = u => {
    const { min, max } = u.scales.x;
    const hits = visible(u, faults), led = visible(u, reigns);
    u.ctx.save();
    if (hits.length > STRETCHES_MAX)
      stretch(u, min, max, 0, run.count(hits.length) + " faults; zoom in to see them", "view");
    else
      for (const f of hits) stretch(u, f.from, f.to, 0, f.fault, "fault");
    if (led.length > 2 * STRETCHES_MAX)
      stretch(u, min, max, 1, run.count(led.filter((r, i) =>
        i > 0 && r.name !== led[i - 1].name).length) + " changes of primary", "view");
    else
      for (const r of led) stretch(u, r.from, r.to, 1, r.name, "view");
    u.ctx.restore();
  };

  /** Shades the times of a few faults, behind the data. @param {any} u */
  const shades = u => {
    const { left, top, width, height } = u.bbox, hits = visible(u, faults);
    if (hits.length > STRETCHES_MAX) return;
    u.ctx.save();
    u.ctx.fillStyle = colour("fault");
    u.ctx.globalAlpha = 0.35;
    for (const f of hits) {
      const x0 = Math.max(u.valToPos(f.from, "x", true), left);
      const x1 = Math.min(u.valToPos(f.to, "x", true), left + width);
      u.ctx.fillRect(x0, top, Math.max(x1 - x0, 1), height);
    }
    u.ctx.restore();
  };

  /** Marks the time of the violation. @param {any} u */
  const violation = u => {
    const { left, top, width, height } = u.bbox, ratio = devicePixelRatio;
    const x = u.valToPos(violated / 1e9, "x", true), ctx = u.ctx;
    const late = x > left + width / 2;
    if (violated === null || x < left || x > left + width) return;
    ctx.save();
    ctx.fillStyle = colour("bad");
    ctx.fillRect(x - ratio, top, 2 * ratio, height);
    ctx.font = "bold " + 12 * ratio + "px system-ui, sans-serif";
    ctx.textAlign = late ? "right" : "left";
    ctx.textBaseline = "bottom";
    ctx.fillText(data.anomaly, x, top - 2 * ratio);
    ctx.restore();
  };

  /* ---- points: a shape for each outcome ---- */

  /** @param {any} u @param {number} series @param {number} from
   *  @param {number} to @returns {boolean} that uPlot need not draw */
  const marks = (u, series, from, to) => {
    const ctx = u.ctx, r = 2.2 * devicePixelRatio, values = u.data[series];
    /* So many shapes would hide each other. */
    const dense = to - from > DENSE_POINTS, kind = dense ? "ok" : OUTCOMES[series - 1];
    ctx.save();
    ctx.beginPath();
    ctx.rect(u.bbox.left, u.bbox.top, u.bbox.width, u.bbox.height);
    ctx.clip();
    ctx.beginPath();
    for (let i = from; i <= to; i++) {
      if (values[i] === null || (dense && data.points[i][6])) continue;
      const x = u.valToPos(u.data[0][i], "x", true);
      const y = u.valToPos(values[i], "y", true);
      if (kind === "ok") {
        const side = dense ? r * 0.6 : r;
        ctx.rect(x - side / 2, y - side / 2, side, side);
      } else if (kind === "fail") { /* a cross */
        ctx.moveTo(x - r, y - r); ctx.lineTo(x + r, y + r);
        ctx.moveTo(x - r, y + r); ctx.lineTo(x + r, y - r);
      } else { /* a triangle */
        ctx.moveTo(x, y - 2 * r); ctx.lineTo(x + 2 * r, y + r);
        ctx.lineTo(x - 2 * r, y + r); ctx.closePath();
      }
    }
    ctx.fillStyle = ctx.strokeStyle = colour(["ok", "bad", "doubt"][series - 1]);
    ctx.lineWidth = devicePixelRatio;
    if (kind === "ok") ctx.fill(); else ctx.stroke();
    ctx.restore();
    return false;
  };

  /* ---- zoom ---- */

  /** @param {number} min @param {number} max */
  const show = (min, max) => {
    min = Math.max(0, Math.min(min, data.end - SPAN_MIN));
    max = Math.max(min + SPAN_MIN, Math.min(data.end, max));
    view = [min, max];
    for (const refine of refiners) refine(min, max);
    for (const u of plots) u.setScale("x", { min, max });
    shown.textContent = data.long ? `${run.clock(min, 1)} to ${run.clock(max, 1)}`
      : `${min.toFixed(3)} s to ${max.toFixed(3)} s`;
  };
  /** @param {number} min @param {number} max */
  const zoom = (min, max) => {
    show(min, max);
    run.emit("zoom", ...view, show);
  };
  /** @param {number} factor @param {number} shift in widths */
  const change = (factor, shift) => {
    const { min, max } = plots[0].scales.x, half = (max - min) / 2 * factor;
    let middle = (min + max) / 2 + shift * (max - min);
    middle = Math.min(Math.max(middle, half), data.end - half);
    zoom(middle - half, middle + half);
  };
  /** @type {[string, string, () => void][]} */
  const actions = [
    ["whole run", "0", () => zoom(0, data.end)],
    ["closer", "+", () => change(0.5, 0)],
    ["wider", "-", () => change(2, 0)],
    ["earlier", "ArrowLeft", () => change(1, -0.25)],
    ["later", "ArrowRight", () => change(1, 0.25)],
  ];

  /** @param {KeyboardEvent} e */
  const keys = e => {
    const action = actions.find(a => a[1] === (e.key === "=" ? "+" : e.key));
    if (!action || e.ctrlKey || e.altKey || e.metaKey) return;
    e.preventDefault();
    action[2]();
  };

  /* ---- the plots ---- */

  /**
   * @param {string} title @param {string} says what the plot shows, in words
   * @param {any[]} columns @param {any[]} series @param {any} scale
   * @param {string} unit @param {any} [hooks]
   */
  const plot = (title, says, columns, series, scale, unit, hooks) => {
    const box = element("div", "", "plot");
    box.tabIndex = 0;
    box.setAttribute("role", "group");
    box.setAttribute("aria-label", title + ". " + says);
    box.addEventListener("keydown", keys);
    box.append(element("h3", title));
    place.append(box);
    const axis = {
      stroke: () => colour("dim"),
      grid: { stroke: () => colour("line"), width: 1 },
      ticks: { show: false },
    };
    const u = new uPlot({
      width: place.clientWidth,
      height: 250,
      scales: { x: { time: false }, y: scale },
      legend: { live: true },
      cursor: { sync: { key: "run", scales: ["x", null] }, points: { size: 7 },
                bind: { dblclick: () => () => zoom(0, data.end) } },
      axes: [
        { ...axis, size: 34 + 2 * LANE, gap: 2 * LANE + 6,
          incrs: run.steps, space: 80,
          values: (_, ticks, _axis, _space, step) => ticks.map(t => data.long
            ? run.clock(t, run.digits(step)) : +t.toFixed(4) + " s") },
        { ...axis, size: 68,
          values: (_, ticks) => ticks.map(t => t === null ? "" : t + unit) },
      ],
      series: [
        { label: "time", value: (_, t) => t === null ? "" : t.toFixed(3) + " s" },
        ...series,
      ],
      hooks: {
        draw: [lanes, violation],
        setScale: [(u, key) => {
          const { min, max } = u.scales.x;
          /* uPlot ignores a new scale while it applies this one. */
          if (key === "x" && (min !== view[0] || max !== view[1]))
            queueMicrotask(() => zoom(min, max));
        }],
        ...hooks,
        drawClear: [shades, ...hooks?.drawClear ?? []],
      },
    }, columns, box);
    plots.push(u);
    return u;
  };

  /** @param {string} digits @returns {(u: any, v: number|null) => string} */
  const value = unit => (_, v) => v === null || v === undefined
    ? "" : +v.toPrecision(4) + unit;

  const points = () => {
    const rows = data.points, read = element("div", "", "read dim");
    const columns = [rows.map(row => row[0])].concat(OUTCOMES.map((_, o) =>
      rows.map(row => row[2] === o ? Math.max(row[1], 0.001) : null)));
    plot("Latency of attempts",
         "Square: ok. Cross: fail, it certainly did not happen. Triangle: " +
         "unknown.",
         columns, OUTCOMES.map((name, i) => ({
           label: ["\u25aa ", "\u2715 ", "\u25b3 "][i] + name,
           stroke: () => colour(["ok", "bad", "doubt"][i]),
           paths: () => null,
           points: { show: marks },
           value: value(" ms"),
         })), { distr: 3 }, " ms", {
           setCursor: [u => {
             const row = rows[u.cursor.idx];
             read.textContent = !row ? "" :
               data.functions[row[3]] + " on " + data.nodes[row[4]] + ": " +
               OUTCOMES[row[2]] + " after " + row[1] +
               " ms; ordeal history cat --event " + row[5] +
               faults.filter(f => f.from <= row[0] && row[0] <= f.to)
                 .map(f => "; " + f.text).join("");
           }],
         });
    place.append(read);
    if (rows.length < data.total)
      place.append(element("p", "Overlapping attempts share a point: the plot has " +
        run.count(rows.length) + " points for " + run.count(data.total) + " attempts.",
        "dim note"));
  };

  /** Returns the coarsest series that has enough buckets for a range of time. */
  const seriesFor = (min, max) => {
    const fitting = data.buckets
      .filter((b, i) => i === 0 || (b.from <= min && max <= b.from + b.count * b.width))
      .sort((a, b) => b.width - a.width);
    return fitting.find(b => (max - min) / b.width >= BUCKETS_MIN) ?? fitting.pop();
  };

  const buckets = () => {
    const dashes = [[], [8, 3], [3, 3], [1, 3]];
    const line = (name, i, unit, colours) => ({
      label: name, width: 1.5, dash: dashes[i], spanGaps: false,
      stroke: () => colour(colours[i]), value: value(unit),
      points: { show: false },
    });
    const add = (title, says, names, colours, scale, unit) => {
      const columns = b =>
        [b.ok.map((_, i) => b.from + (i + 0.5) * b.width), ...names.map(n => b[n])];
      const u = plot(title, says, columns(data.buckets[0]),
                     names.map((n, i) => line(n, i, unit, colours)), scale, unit);
      refiners.push((min, max) => u.setData(columns(seriesFor(min, max)), false));
    };
    add("Responses per second", "By outcome.", OUTCOMES, ["ok", "bad", "doubt"],
        { range: (_u, _min, max) => [0, (max || 1) * 1.05] }, "/s");
    add("Latency of successful attempts", "Quantiles: p50, p95, p99 and the maximum.",
        ["p50", "p95", "p99", "max"], ["ok", "doubt", "bad", "dim"], { distr: 3 }, " ms");
  };

  /** Shades the samples of a starved or full host. @param {any} u */
  const problems = u => {
    const { left, top, width, height } = u.bbox;
    u.ctx.save();
    u.ctx.fillStyle = colour("bad");
    u.ctx.globalAlpha = 0.15;
    for (const [time, span] of data.host.filter(row => row[7])) {
      const x0 = Math.max(u.valToPos(time - span, "x", true), left);
      const x1 = Math.min(u.valToPos(time, "x", true), left + width);
      if (x1 > x0) u.ctx.fillRect(x0, top, x1 - x0, height);
    }
    u.ctx.restore();
  };

  const host = () => {
    const rows = data.host, read = element("div", "", "read dim");
    const column = i => rows.map(row => row[i] < 0 ? null : row[i]);
    const delay = rows.map(row => Math.min(100, row[4] / 10 / (row[1] || 1)));
    if (rows.length === 0) return;
    plot("Host load (shaded: starved, or disk full)", "Of each second.",
         [column(0), column(2), column(3), delay],
         ["CPU busy", "runnable tasks, of the CPUs", "longest wait for a CPU"]
           .map((label, i) => ({
             label, width: 2, dash: [[], [8, 3], [3, 3]][i], value: value(" %"),
             stroke: () => colour(["dim", "doubt", "bad"][i]),
             points: { show: false },
           })),
         { range: (_u, _min, max) => [0, Math.max(100, max || 0)] }, " %", {
           drawClear: [problems],
           setCursor: [u => {
             const row = rows[u.cursor.idx];
             read.textContent = !row ? "" : row[5] + " MiB of memory and " +
               row[6] + " MiB of disk space free" + (row[7] && "; " + row[7]);
           }],
         });
    place.append(read);
  };

  const buttons = element("div", "", "buttons");
  for (const [name, key, act] of actions) {
    const button = element("button", name);
    button.title = "key " + key;
    button.addEventListener("click", act);
    buttons.append(button);
  }
  buttons.append(shown);
  const redraw = () => plots.forEach(u => u.redraw(false, true));
  const resize = () => plots.forEach(u =>
    u.setSize({ width: place.clientWidth, height: 250 }));

  if (data.total === 0) {
    place.append(element("p", "No client asked anything."));
    return;
  }
  place.append(buttons);
  buckets();
  points();
  host();
  for (const r of resourcePlots(data.resources))
    plot(r.title, r.says, r.columns, r.series, r.scale, r.unit);
  show(Math.min(data.load, ...faults.map(f => f.from), (violated ?? Infinity) / 1e9),
       data.end);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", redraw);
  matchMedia("print").addEventListener("change", redraw);
  addEventListener("resize", resize);
  run.on("zoom", show);
})();
