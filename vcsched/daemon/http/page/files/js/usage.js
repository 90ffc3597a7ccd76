// The usage of a period by queue, namespace or user: a chart for each of the largest, on one scale, and a table.

import { html, svg } from "../lib/lit-html.js";
import { get } from "./api.js";
import { chips, gaps, moment, period, periods, storage } from "./past.js";
import { age, count, number, tail } from "./words.js";

const GROUPS = { queue: "Queue", namespace: "Namespace", user: "User" };
const UNITS = { gpuHours: "GPU-hours", cpuHours: "CPU-hours" };
const LOST = { gpuHours: "lostGpuHours", cpuHours: "lostCpuHours" };
const BAR_HOURS = { 1: 1, 7: 6, 30: 24, 365: 120 }; // by the days of the period
const CHARTS = 10;

export async function usage({ query }) {
  const { days, name, since, until } = period(query);
  const by = Object.hasOwn(GROUPS, query.by) ? query.by : "queue";
  const answer = await get("history/usage", { since, until, by, step: BAR_HOURS[days] * 3600 });
  const unit = Object.hasOwn(UNITS, query.unit) ? query.unit : answer.rows[0]?.gpuHours ? "gpuHours" : "cpuHours";
  const rows = answer.rows.map((row) => ({ ...row, key: row.key || "(none)" })).sort((a, b) => b[unit] - a[unit]);
  const sum = (field) => number(rows.reduce((total, row) => total + row[field], 0));
  const link = (change) => `#/usage${tail({ ...query, ...change })}`;
  return html`
    <h1><b>${sum(unit)} ${UNITS[unit]}</b> in the last ${name}, ${sum(LOST[unit])} of them lost to evictions.</h1>
    <div class="choices">
      ${periods(days, (days) => link({ days }))}
      <div class="tools">${chips(GROUPS, by, (by) => link({ by }))}</div>
      <div class="tools">${chips(UNITS, unit, (unit) => link({ unit }))}</div>
    </div>
    ${storage(answer)} ${gaps(answer, since)}
    ${rows.length ? [charts(rows.slice(0, CHARTS), unit, since, BAR_HOURS[days]), sums(rows, unit, by)] : html`<p class="sheet first">No jobs.</p>`}
  `;
}

function charts(rows, unit, since, barHours) {
  const most = Math.max(0, ...rows.flatMap((row) => row.buckets.map((bucket) => bucket[unit])));
  const bar = (bucket, index) => {
    const height = bucket[unit] / (most || 1);
    return svg`<rect x=${index + 0.05} y=${1 - height} width="0.9" height=${height}>
      <title>${number(bucket[unit])} ${UNITS[unit]} from ${moment(bucket.since)}</title>
    </rect>`;
  };
  return html`<section class="sheet charts" aria-label="Usage over time">
    ${rows.map(
      (row) => html`<div class="chart bars">
        <span>${row.key}</span>
        <svg viewBox="0 0 ${row.buckets.length} 1" preserveAspectRatio="none" role="img" aria-label="${UNITS[unit]} of ${row.key} over time">
          ${row.buckets.map(bar)}
        </svg>
        <b class="number">${number(row[unit])}</b>
      </div>`,
    )}
    <small>From ${moment(since)} to now. Each bar covers ${count(barHours, "hour")}, and the highest is ${number(most)} ${UNITS[unit]}.</small>
  </section>`;
}

const sums = (rows, unit, by) => html`<section class="sheet sums" aria-label="Sums" tabindex="0">
  <table>
    <tr>
      ${[GROUPS[by], "Jobs", UNITS[unit], "Lost", "Evictions", "Mean wait", "Longest wait"].map((title) => html`<th>${title}</th>`)}
    </tr>
    ${rows.map(
      (row) => html`<tr>
        <td>${row.key}</td>
        ${[row.jobs, row[unit], row[LOST[unit]], row.evictions].map((value) => html`<td>${number(value)}</td>`)}
        ${[row.meanWaitSeconds, row.maxWaitSeconds].map((seconds) => html`<td>${row.started ? age(Math.round(seconds)) : "–"}</td>`)}
      </tr>`,
    )}
  </table>
</section>`;
