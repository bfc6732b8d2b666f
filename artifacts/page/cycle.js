/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Draws the transactions of a cycle on a circle, with an arrow for each
 * dependency. Arrows bend to one side, so those of a pair do not overlap.
 */
/* global run */
"use strict";
(() => {
  const WIDTH = 280, HEIGHT = 170, RADIUS = 17, BEND = 0.2;
  /* Adya's names. */
  const LABELS = { "overwrite": "ww", "observed": "wr", "not yet seen": "rw" };

  const { shape } = run;

  /** Returns where the line to 'to' leaves the circle around 'from'. */
  const rim = (from, to) => {
    const part = (RADIUS + 2) / Math.hypot(to.x - from.x, to.y - from.y);
    return `${from.x + part * (to.x - from.x)} ${from.y + part * (to.y - from.y)}`;
  };

  const draw = (box, edges, id) => {
    const svg = shape(box, "svg", {
      "class": "cycle", "width": WIDTH, "height": HEIGHT, "role": "img",
      "aria-label": "dependencies between the transactions",
    });
    const place = i => {
      const angle = 2 * Math.PI * i / edges.length;
      return { x: WIDTH * (0.5 - 0.36 * Math.cos(angle)),
               y: HEIGHT * (0.5 - 0.38 * Math.sin(angle)) };
    };
    shape(shape(svg, "marker", {
      id, viewBox: "0 0 8 8", refX: 8, refY: 4, markerWidth: 7, markerHeight: 7,
      orient: "auto",
    }), "polygon", { points: "0,0 8,4 0,8" });
    edges.forEach((edge, i) => {
      const a = place(i), b = place(i + 1);
      const bend = { x: (a.x + b.x) / 2 + BEND * (b.y - a.y),
                     y: (a.y + b.y) / 2 - BEND * (b.x - a.x) };
      shape(svg, "path", {
        "d": `M${rim(a, bend)}Q${bend.x} ${bend.y} ${rim(b, bend)}`,
        "marker-end": `url(#${id})`,
      });
      shape(svg, "text", { x: (a.x + b.x) / 8 + bend.x * 3 / 4,
                           y: (a.y + b.y) / 8 + bend.y * 3 / 4 + 4 },
            LABELS[edge.kind] ?? "time");
      shape(svg, "circle", { cx: a.x, cy: a.y, r: RADIUS });
      shape(svg, "text", { x: a.x, y: a.y + 4 }, `T${i + 1}`);
    });
    box.prepend(svg);
  };

  /* The transactions on a cycle are named first, in its order. */
  document.querySelectorAll("[data-edges]").forEach((box, number) => {
    const edges = JSON.parse(box.dataset.edges);
    if (edges.length >= 2 && edges.every((edge, i) =>
      edge.from === i + 1 && edge.to === (i + 1) % edges.length + 1))
      draw(box.parentNode, edges, `arrow${number}`);
  });
})();
