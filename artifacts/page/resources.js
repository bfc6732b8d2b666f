/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Describes the plots of the daemons' memory and descriptors, and of the nodes'
 * disks, for page.js. A node has one colour, and a service one kind of line.
 */
/* exported resourcePlots */
"use strict";

/**
 * @param {{width: number, count: number, nodes: any[]}} data of resources.c
 * @returns {any[]} a plot for each quantity that has samples
 */
function resourcePlots(data) {
  /* Okabe and Ito's colours can be told apart on light and dark pages. */
  const COLOURS = ["#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#d55e00"];
  const DASHES = [[], [8, 3], [3, 3], [1, 3]];
  const time = Array.from({ length: data.count }, (_, i) => (i + 0.5) * data.width);
  const names = [...new Set(data.nodes.flatMap(node => Object.keys(node.services)))];
  const ofNodes = key => data.nodes.map((node, colour) =>
    ({ label: node.name, colour, dash: 0, values: node[key] }));
  const ofServices = key => data.nodes.flatMap((node, colour) =>
    Object.entries(node.services).map(([name, service]) => ({
      label: names.length > 1 ? `${node.name} ${name}` : node.name,
      colour, dash: names.indexOf(name), values: service[key],
    })));

  const describe = (title, all, inKib) => {
    const lines = all.filter(line => line.values);
    const top = Math.max(0, ...lines.map(line => Math.max(...line.values)));
    const power = [1, 2].filter(p => inKib && top >= 4 * 1024 ** p).length;
    const unit = inKib ? [" KiB", " MiB", " GiB"][power] : "", divisor = 1024 ** power;
    return {
      title,
      says: `The largest sample of each ${data.width} s. A daemon that is down has 0.`,
      columns: [time, ...lines.map(line => line.values.map(v => v === null ? v : v / divisor))],
      series: lines.map(line => ({
        label: line.label,
        width: 2,
        stroke: COLOURS[line.colour % COLOURS.length],
        dash: DASHES[line.dash % DASHES.length],
        spanGaps: true,
        points: { show: data.count < 5 },
        value: (_, v) => v === null || v === undefined ? "" : +v.toFixed(1) + unit,
      })),
      scale: { range: [0, 1.05 * top / divisor || 1] },
      unit,
    };
  };

  return [
    describe("Resident memory of daemons, with their children", ofServices("memory_kib"), true),
    describe("Open file descriptors of daemons", ofServices("descriptors"), false),
    describe("Disk usage of /data", ofNodes("disk_kib"), true),
  ].filter(plot => plot.series.length > 0);
}
