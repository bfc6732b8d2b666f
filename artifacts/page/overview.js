/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The overview of a long run: its outages as bars, above its throughput.  Each
 * bar is the longest outage of its stretch of time, so the picture has as many
 * bars for eight hours as for ten minutes.  It never zooms; it zooms the
 * timeline and the plots.
 */
/* global run */
"use strict";
(() => {
  const { data, shape } = run;
  const root = document.getElementById("overview");
  const LEFT = 84, RIGHT = 12, TOP = 44, BARS = 130, GAP = 22, RATE = 46, AXIS = 30;
  const CELL = 16, WORST = 6, BASE = TOP + BARS, BOTTOM = BASE + GAP + RATE;
  const HELP = "Each bar is the longest outage of its stretch of time. Click one, or " +
    "drag, to zoom the timeline (\u25b2) and the plots.";

  /* A violation's timeline stands above this section. */
  const reveal = () =>
    (data.anomaly || !root ? document.getElementById("timeline") : root).scrollIntoView();
  const zoom = range => {
    run.emit("zoom", ...range);
    reveal();
  };
  addEventListener("hashchange", () => /^#(from|outage)=/.test(location.hash) && reveal());
  if (!root) return;

  const svg = shape(root, "svg", {
    "role": "img", "aria-label": "Outages and throughput of the whole run. The table of " +
      "the longest outages has the same as text.",
  });
  const read = root.appendChild(document.createElement("p"));
  read.className = "dim note";
  read.textContent = HELP;

  const begin = Math.min(data.load, data.end - 0.001), span = data.end - begin;
  let width = 0, cells = [], frame = null, view = null;
  const xOf = time => LEFT + Math.min(Math.max((time - begin) / span, 0), 1) * width;
  const timeAt = x => begin + Math.min(Math.max((x - LEFT) / width, 0), 1) * span;
  const text = (x, y, words, className, anchor = "end") =>
    shape(svg, "text", { "x": x, "y": y, "class": className, "text-anchor": anchor }, words);
  const rule = (y, className) =>
    shape(svg, "line", { "x1": LEFT, "x2": LEFT + width, "y1": y, "y2": y, "class": className });

  /* ---- drawing ---- */

  /** The worst stand at their own times, and the others fill their cells. */
  const drawBar = ([from, to], top, className) => {
    const x = xOf(from), height = Math.max((to - from) / top * BARS, 1);
    const cell = LEFT + Math.floor((x - LEFT) / CELL) * CELL;
    const [left, across] = xOf(to) - x > CELL ? [x, xOf(to) - x]
      : className === "worst" ? [x - WORST / 2, WORST]
      : [cell, Math.min(CELL - 1, LEFT + width - cell)];
    shape(svg, "rect", { "x": left, "y": BASE - height, "width": across, "height": height,
                         "class": className });
    return [left + across / 2, BASE - height];
  };

  const drawWorst = top => {
    const places = data.worst.map(outage => drawBar(outage, top, "worst"));
    for (let i = places.length - 1; i >= 0; i--) {
      const [x, y] = places[i];
      shape(svg, "circle", { "cx": x, "cy": y - 11, "r": 8 });
      text(x, y - 7, i + 1, "rank", "middle");
    }
    const [from, to, cause] = data.worst[0], [x] = places[0];
    const label = text(x, TOP - 27, `${(to - from).toFixed(1)} s: ${cause}`, "cause", "middle");
    const half = label.getComputedTextLength() / 2;
    label.setAttribute("x", Math.max(half, Math.min(x, LEFT + width - half)));
  };

  const drawOutages = () => {
    const [from, to] = data.outages[0] ?? [0, 1], top = to - from, step = run.round(top / 4);
    cells = [];
    for (const outage of data.outages.slice(data.worst.length)) { /* the longest first */
      const cell = Math.floor((xOf(outage[0]) - LEFT) / CELL);
      cells[cell] = cells[cell] ?? outage;
    }
    for (let i = 0; i * step <= top; i++) {
      const y = BASE - i * step / top * BARS;
      rule(y, i > 0 ? "grid" : "base");
      text(LEFT - 6, y + 4, `${+(i * step).toFixed(3)} s`, "axis");
    }
    text(0, TOP - 8, "outage", "name", "start");
    cells.forEach(outage => drawBar(outage, top, "outage"));
    if (data.worst.length > 0) drawWorst(top);
    else text(LEFT + width / 2, BASE - BARS / 2, "no outage", "axis", "middle");
  };

  /** The final reads are not throttled, so the scale ignores the top 5 %. */
  const drawRate = () => {
    const b = data.buckets[0], rates = b.ok.map((ok, i) => ok + b.fail[i] + b.unknown[i]);
    const high = [...rates].sort((x, y) => x - y)[Math.floor(b.count * 0.95)] ||
      Math.max(1, ...rates);
    const area = (values, className) => shape(svg, "path", {
      "class": className,
      "d": `M${LEFT},${BOTTOM}${values.map((value, i) =>
        `V${BOTTOM - Math.min(value / high, 1.15) * RATE}H${xOf((i + 1) * b.width)}`)
        .join("")}V${BOTTOM}Z`,
    });
    area(rates, "failed");
    area(b.ok, "served");
    rule(BOTTOM, "base");
    text(LEFT - 6, BOTTOM - RATE + 4, `${run.count(+high.toPrecision(2))}/s`, "axis");
    text(0, BOTTOM - 20, "not ok", "name failed", "start");
    text(0, BOTTOM - 4, "ok", "name served", "start");
  };

  const drawFrame = () => {
    frame?.remove();
    if (!view) return;
    const [left, right] = view.map(xOf), middle = (left + right) / 2;
    frame = shape(svg, "g", { "class": "frame" });
    if (right - left > CELL)
      shape(frame, "rect", { "x": left, "y": TOP, "width": right - left, "height": BOTTOM - TOP });
    shape(frame, "path", { "d": `M${middle},${BOTTOM + 1}l6,9h-12Z` });
  };

  const draw = () => {
    width = Math.max(root.clientWidth, 300) - LEFT - RIGHT;
    const step = run.step(span, width / 85);
    svg.replaceChildren();
    svg.setAttribute("width", LEFT + width + RIGHT);
    svg.setAttribute("height", BOTTOM + AXIS);
    drawOutages();
    drawRate();
    for (let i = Math.ceil(begin / step); i * step <= data.end; i++) {
      const x = xOf(i * step);
      shape(svg, "line", { "x1": x, "x2": x, "y1": BOTTOM, "y2": BOTTOM + 5, "class": "base" });
      text(Math.min(x, LEFT + width - 14), BOTTOM + 23, run.clock(i * step), "axis", "middle");
    }
    drawFrame();
  };

  /* ---- what the reader does ---- */

  const pointerX = e => e.clientX - svg.getBoundingClientRect().left;
  const outageAt = x => data.worst.find(([from]) => Math.abs(xOf(from) - x) < WORST) ??
    cells[Math.floor((x - LEFT) / CELL)] ??
    data.outages.find(([from, to]) => from <= timeAt(x) && timeAt(x) <= to);
  const describe = ([from, to]) => {
    const faults = data.timeline.moments.filter(([ns, kind, , , more]) =>
      kind === "fault" && ns / 1e9 <= to && (more.to ?? Infinity) / 1e9 >= from);
    return `${(to - from).toFixed(1)} s without service at ${run.clock(from)}` +
      faults.map(([, , , , { fault, nodes }]) => `; ${fault} of ${nodes?.join(", ")}`).join("");
  };

  let drag = null;
  svg.addEventListener("pointerdown", e => {
    if (e.button !== 0) return;
    drag = { x: pointerX(e), rect: shape(svg, "rect", { "class": "drag", "height": BOTTOM }) };
    svg.setPointerCapture(e.pointerId);
  });
  svg.addEventListener("pointermove", e => {
    const outage = outageAt(pointerX(e));
    read.textContent = outage && !drag ? describe(outage) : HELP;
    drag?.rect.setAttribute("x", Math.min(drag.x, pointerX(e)));
    drag?.rect.setAttribute("width", Math.abs(drag.x - pointerX(e)));
  });
  svg.addEventListener("pointerleave", () => {
    read.textContent = HELP;
  });
  svg.addEventListener("pointerup", e => {
    if (!drag) return;
    const { x, rect } = drag, other = pointerX(e);
    drag = null;
    rect.remove();
    if (Math.abs(x - other) > 5) zoom([timeAt(Math.min(x, other)), timeAt(Math.max(x, other))]);
    else zoom(run.around(outageAt(x) ?? [timeAt(x), timeAt(x)]));
  });
  svg.addEventListener("pointercancel", () => {
    drag?.rect.remove();
    drag = null;
  });
  run.on("view", (from, to) => {
    view = [from, to];
    drawFrame();
  });
  addEventListener("resize", draw);
  draw();
})();
