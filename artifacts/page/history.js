/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Shows the events that history.c has put into the page, a screen at a time.
 * The address "#event=12" opens the history at that event.
 */
/* global run */
"use strict";
(() => {
  const root = document.getElementById("events");
  if (!root) return;
  const SHOWN = 200, BEFORE = 8;
  const events = root.querySelector("template").content.textContent.split("\n").slice(0, -1)
    .map(text => ({ number: parseInt(text, 10), text }));
  const add = (parent, tag, values) =>
    parent.appendChild(Object.assign(document.createElement(tag), values));
  const tools = add(root, "div", { className: "tools" });
  const earlier = add(tools, "button", { textContent: "earlier" });
  const later = add(tools, "button", { textContent: "later" });
  const search = add(tools, "input", { type: "search", ariaLabel: "search the history",
                                       placeholder: "search for words, or an event's number" });
  const list = add(root, "div", { className: "events w", tabIndex: 0, role: "region",
                                  ariaLabel: "events of the history" });
  const status = add(root, "p", { className: "dim", ariaLive: "polite" });
  let matches = events, first = 0, chosen = -1;

  const draw = from => {
    first = Math.max(0, Math.min(from, matches.length - 1));
    const shown = matches.slice(first, first + SHOWN);
    list.replaceChildren();
    shown.forEach(({ number, text }, i) => {
      if (matches === events && i > 0 && number > shown[i - 1].number + 1)
        add(list, "div", { className: "dim", textContent: "..." });
      const row = add(list, "div", { textContent: text });
      row.className = number === chosen ? "chosen" : "";
      row.dataset.event = number;
    });
    list.scrollTop = 0;
    earlier.disabled = first === 0;
    later.disabled = first + SHOWN >= matches.length;
    status.textContent = matches.length === 0 ? "No event in this page has these words."
      : `${run.count(first + 1)} to ${run.count(first + shown.length)} of ` +
        `${run.count(matches.length)} ${matches === events ? "events" : "matches"}.`;
  };

  const open = number => {
    const at = events.findIndex(e => e.number >= number);
    matches = events;
    search.value = "";
    chosen = number;
    draw((at < 0 ? events.length : at) - BEFORE);
    if (events[at]?.number !== number) status.textContent = `Event ${number} is not in this page.`;
  };

  const showAddress = () => {
    const number = parseInt(run.recall().get("event"), 10);
    if (Number.isNaN(number)) return;
    open(number);
    root.scrollIntoView();
  };

  search.addEventListener("input", () => {
    const words = search.value.toLowerCase().split(/\s+/).filter(word => word);
    const number = /^\s*\d+\s*$/.test(search.value) ? +search.value : -1;
    matches = words.length === 0 ? events : events.filter(({ text }) =>
      words.every(word => text.toLowerCase().includes(word)))
      .sort((a, b) => (b.number === number) - (a.number === number));
    chosen = number;
    draw(0);
  });
  list.addEventListener("click", ({ target }) => {
    if (matches !== events && target.dataset.event && getSelection().isCollapsed)
      open(+target.dataset.event);
  });
  earlier.addEventListener("click", () => draw(first - SHOWN));
  later.addEventListener("click", () => draw(first + SHOWN));
  addEventListener("hashchange", showAddress);
  addEventListener("load", showAddress);
  open(+root.dataset.first);
  chosen = -1;
})();
