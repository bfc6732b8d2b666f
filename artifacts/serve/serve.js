/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The pages of 'ordeal serve' are whole without this script.  It fetches the
 * page again now and then, and replaces the elements with 'data-live'. What the
 * reader has opened, checked or focused in them stays so. It also draws a
 * scenario's plots from the table of its runs.
 */
"use strict";
(() => {
  const BUSY_MS = 2000, QUIET_MS = 5000, ANSWER_MS = 30000;

  /* ---- live ---- */

  const away = document.createElement("p");
  away.setAttribute("role", "alert");
  away.className = "violation";
  away.textContent = "The server does not answer: this page may be old.";

  /** Names each control of a section so that a newer page has the same names.
   *  @param {Element} section @returns {Map<string, any>} */
  const controls = section => {
    const all = new Map();
    for (const e of section.querySelectorAll("a, button, input, summary, [tabindex]")) {
      let name = [e.closest("[data-key]")?.dataset.key, e.tagName,
                  e.href || e.value || e.ariaLabel || e.textContent].join(" ");
      while (all.has(name)) name += "+";
      all.set(name, e);
    }
    return all;
  };

  /** @param {Element} old @param {Element} fresh */
  const replace = (old, fresh) => {
    const before = controls(old), active = document.activeElement;
    old.replaceWith(document.adoptNode(fresh));
    if (old.tagName === "SELECT") fresh.value = old.value;
    if (old === active) fresh.focus({ preventScroll: true });
    for (const [name, e] of controls(fresh)) {
      const was = before.get(name);
      if (!was) continue;
      if (e.tagName === "SUMMARY") e.parentNode.open = was.parentNode.open;
      if (was.checked) e.checked = true;
      if (was === active) e.focus({ preventScroll: true });
    }
  };

  /** What the server last sent for each live element. */
  const sent = new Map([...document.querySelectorAll("[data-live]")]
    .map(e => [e.id, e.innerHTML]));

  /** @param {Document} page */
  const update = page => {
    document.title = page.title;
    for (const [id, html] of sent) {
      const fresh = page.getElementById(id);
      if (!fresh) return location.reload(); /* a run has ended, and has its report */
      if (fresh.innerHTML === html) continue;
      sent.set(id, fresh.innerHTML);
      replace(document.getElementById(id), fresh);
    }
    return undefined;
  };

  let timer = 0, looking = false;
  const look = async () => {
    if (looking || document.hidden) return;
    clearTimeout(timer);
    looking = true;
    try {
      const answer = await fetch(location.href, { signal: AbortSignal.timeout(ANSWER_MS) });
      if (!answer.ok) throw new Error(answer.statusText);
      update(new DOMParser().parseFromString(await answer.text(), "text/html"));
      away.remove();
    } catch {
      document.querySelector("nav").after(away);
    }
    document.body.classList.toggle("old", away.isConnected);
    looking = false;
    timer = setTimeout(look, document.querySelector("#running tr, [data-live] .running, progress")
      ? BUSY_MS : QUIET_MS);
  };
  if (document.querySelector("section[data-live]")) {
    timer = setTimeout(look, BUSY_MS);
    document.addEventListener("visibilitychange", look);
    addEventListener("focus", look);
  }

  /* After Back, a browser shows what was typed, not what the address says. */
  addEventListener("pageshow", () => document.querySelector("form.filter")?.reset());

  /* ---- the plots of a scenario ---- */

  const place = document.getElementById("plots");
  const rows = [...document.querySelectorAll("#trend tbody tr")].reverse();
  if (!place || rows.length < 2) return;

  /** @param {string} name @returns {string} a colour of the page's style */
  const colour = name =>
    getComputedStyle(document.documentElement).getPropertyValue("--" + name);
  const time = rows.map(r => Date.parse(r.dataset.time) / 1000);
  const utc = t => new Date(t * 1000).toISOString().slice(0, 16).replace("T", " ");
  const passed = rows.map(r => r.dataset.status === "passed");
  /** @type {any[]} */
  const plots = [];

  /** A square for a run that passed, a cross for one that did not.
   *  @param {any} u @param {number} series @param {number} from
   *  @param {number} to */
  const marks = (u, series, from, to) => {
    const ctx = u.ctx, r = 3.5 * devicePixelRatio;
    ctx.save();
    ctx.lineWidth = 2 * devicePixelRatio;
    for (let i = from; i <= to; i++) {
      if (u.data[series][i] === null) continue;
      const x = u.valToPos(u.data[0][i], "x", true);
      const y = u.valToPos(u.data[series][i], "y", true);
      ctx.fillStyle = ctx.strokeStyle = colour(passed[i] ? "ok" : "bad");
      if (passed[i]) {
        ctx.fillRect(x - r / 2, y - r / 2, r, r);
      } else {
        ctx.beginPath();
        ctx.moveTo(x - r, y - r); ctx.lineTo(x + r, y + r);
        ctx.moveTo(x - r, y + r); ctx.lineTo(x + r, y - r);
        ctx.stroke();
      }
    }
    ctx.restore();
    return false;
  };

  /** @param {string} title @param {number} column of the table */
  const plot = (title, column) => {
    const values = rows.map(r => {
      const text = r.cells[column].textContent;
      return text === "" ? null : Number(text);
    });
    if (values.every(v => v === null)) return;
    const box = document.createElement("div");
    box.className = "plot";
    box.setAttribute("role", "img");
    box.setAttribute("aria-label", title + " of each run, as in the table");
    box.append(Object.assign(document.createElement("h3"),
                             { textContent: title }));
    place.append(box);
    const axis = {
      stroke: () => colour("dim"),
      grid: { stroke: () => colour("line"), width: 1 },
    };
    plots.push(new uPlot({
      width: place.clientWidth, height: 190,
      tzDate: t => uPlot.tzDate(new Date(t * 1000), "Etc/UTC"),
      legend: { show: false },
      cursor: { sync: { key: "runs" } },
      scales: { y: { range: (_, least, most) => [0, most > 0 ? most * 1.1 : 1] } },
      axes: [{ ...axis, values: (_, times) => times.map(utc), space: 140 }, { ...axis, size: 60 }],
      series: [{}, { label: title, stroke: () => colour("dim"), width: 1,
                     points: { show: marks } }],
    }, [time, values], box));
  };

  place.append(Object.assign(document.createElement("h2"),
                             { textContent: "Over time" }));
  plot("Successes per second", 2);
  plot("Indeterminate attempts", 3);
  plot("Longest outage, in seconds", 4);
  place.append(Object.assign(document.createElement("p"), { className: "dim",
    textContent: "Square: passed. Cross: did not pass." }));
  addEventListener("resize", () => plots.forEach(u =>
    u.setSize({ width: place.clientWidth, height: 190 })));
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () =>
    plots.forEach(u => u.redraw(false, true)));
})();
