// SPDX-License-Identifier: Apache-2.0
// A plot of time series. The legend shows the newest values, or those under the pointer; the arrow
// keys move through the samples as well.

import { h, patch, svg } from "./dom.js";
import { timeOfDay } from "./format.js";

// The plot is drawn in a square of this size, which is then stretched.
const SIZE = 100;

function axisMaximum(values) {
  const largest = Math.max(0, ...values.map((value) => value ?? 0)) || 2;
  const unit = 10 ** Math.floor(Math.log10(largest));
  return unit * [1, 2, 3, 4, 6, 8, 10].find((step) => step * unit >= largest);
}

// Splits a line where values are unknown.
function segments(points) {
  const result = [[]];
  for (const point of points) {
    if (point) result.at(-1).push(point);
    else result.push([]);
  }
  return result.filter((segment) => segment.length > 0);
}

function drawSegment(points) {
  const line = `M${points.join("L")}h0`;
  return [
    svg("path.area", { d: `${line}V${SIZE}H${points[0][0]}Z` }),
    svg("path.line", { d: line }),
  ];
}

export class Chart {
  #legend = h("div.legend");
  #yAxis = h("div.y-axis");
  #xAxis = h("div.x-axis");
  #plot;
  #format;
  #times = [];
  #series = [];
  #selected = null;

  constructor(title, format) {
    this.#format = format;
    const plot = svg("svg", {
      viewBox: `0 0 ${SIZE} ${SIZE}`,
      preserveAspectRatio: "none",
      role: "img",
      "aria-label": `${title} over time`,
      tabindex: 0,
    });
    plot.onpointermove = (event) => {
      const { left, width } = plot.getBoundingClientRect();
      this.#select(Math.round(((event.clientX - left) / width) * (this.#times.length - 1)));
    };
    plot.onkeydown = (event) => {
      const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      if (step) this.#select((this.#selected ?? this.#times.length - 1) + step);
    };
    plot.onpointerleave = plot.onblur = () => this.#select(null);
    this.#plot = plot;
    this.element = h(
      "section.card.chart",
      h("h2", title),
      this.#legend,
      h("div.plot", this.#yAxis, plot, this.#xAxis),
    );
  }

  // Each series is { name, values }, with one value for each time.
  update(times, series) {
    this.#times = times;
    this.#series = series;
    this.#select(this.#selected);
  }

  #select(index) {
    this.#selected = index in this.#times ? index : null;
    this.#drawLegend();
    this.#drawPlot();
  }

  #drawLegend() {
    const entries = this.#series.map(({ name, values }, index) =>
      h(`span.series-${index}`, name, " ", h("b", this.#format(values.at(this.#selected ?? -1)))),
    );
    patch(this.#legend, entries);
  }

  #drawPlot() {
    const times = this.#times;
    const top = axisMaximum(this.#series.flatMap(({ values }) => values));
    const x = (index) => (SIZE * (times[index] - times[0])) / (times.at(-1) - times[0] || 1);
    const point = (value, index) => value != null && [x(index), SIZE * (1 - value / top)];
    const selected = this.#selected !== null;
    patch(
      this.#plot,
      [0, SIZE / 2, SIZE].map((y) => svg("path.rule", { d: `M0,${y}H${SIZE}` })),
      this.#series.map(({ values }, index) =>
        svg(`g.series-${index}`, segments(values.map(point)).map(drawSegment)),
      ),
      selected && svg("path.cursor", { d: `M${x(this.#selected)},0V${SIZE}` }),
    );
    patch(
      this.#yAxis,
      [top, top / 2, 0].map((value) => h("span", this.#format(value))),
    );
    const label = (tag, index) => h(tag, timeOfDay(times.at(index)));
    if (times.length < 2) patch(this.#xAxis, "Collecting samples…");
    else
      patch(
        this.#xAxis,
        label("span", 0),
        selected && label("b", this.#selected),
        label("span", -1),
      );
  }
}
