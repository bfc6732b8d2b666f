/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the scripts of report.html share: the page's data, its way to write
 * times, and the zoom.  Times are seconds since the start of the run.
 */
/* exported run */
"use strict";
const run = (() => {
  const data = JSON.parse(document.getElementById("data").textContent);
  const CLOCK_STEPS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200,
                       10800, 21600, 43200, 86400];
  const decimal = [1e-5, 1e-4, 1e-3, 0.01, 0.1, 1, 10, 100, 1e3, 1e4, 1e5]
    .flatMap(unit => [1, 2, 5].map(n => +(n * unit).toPrecision(1)));
  const steps = data.long ? [...decimal.filter(n => n < 1), ...CLOCK_STEPS] : decimal;
  const listeners = { zoom: [], view: [] };
  const ADDRESS_DELAY_MS = 150; /* browsers limit how often an address may change */
  let writing = 0;

  /** Returns "1:02:03.5", or "2:03" in a run of less than an hour. */
  const clock = (time, digits = 0) => {
    const rounded = +time.toFixed(digits), two = n => `${Math.floor(n)}`.padStart(2, "0");
    const minutes = data.end < 3600 ? Math.floor(rounded / 60)
      : `${Math.floor(rounded / 3600)}:${two(rounded / 60 % 60)}`;
    return `${minutes}:${(rounded % 60).toFixed(digits)
      .padStart(digits > 0 ? digits + 3 : 2, "0")}`;
  };

  return {
    data,
    clock,
    /** The distances that ticks of a time axis may have. */
    steps,
    /** Returns the least of them that gives at most so many ticks. */
    step: (span, count) => steps.find(n => n * count >= span) ?? span,
    /** Returns the least of 1, 2, 5, 10, ... that is not below the value. */
    round: value => decimal.find(n => n >= value) ?? value,
    /** Returns the digits after the point that tell such ticks apart. */
    digits: step => Math.max(0, -Math.floor(Math.log10(step) + 1e-9)),
    /** Returns a count with thousands separators. */
    count: n => n.toLocaleString("en"),
    /** Returns the times that show an outage with what led to it. */
    around: ([from, to]) => {
      const margin = Math.max(4, (to - from) * 0.6);
      return [Math.max(0, from - margin), Math.min(data.end, to + margin)];
    },
    /** "zoom" asks all pictures to show a range; "view" is the timeline's. A
     *  picture that has zoomed itself passes its listener as 'source'. */
    on: (name, listener) => listeners[name].push(listener),
    emit: (name, from, to, source) =>
      listeners[name].forEach(listener => listener !== source && listener(from, to)),
    /** Returns what the address holds, as in "#from=3.1&to=4.2". */
    recall: () => new URLSearchParams(location.hash.slice(1)),
    remember: values => {
      clearTimeout(writing);
      writing = setTimeout(() => history.replaceState(null, "", `#${new URLSearchParams(
        Object.entries(values).filter(([, value]) => value !== ""))}`), ADDRESS_DELAY_MS);
    },
    shape: (parent, tag, attributes, text = "") => {
      const e = document.createElementNS("http://www.w3.org/2000/svg", tag);
      for (const name in attributes) e.setAttribute(name, attributes[name]);
      e.textContent = text;
      return parent.appendChild(e);
    },
  };
})();
