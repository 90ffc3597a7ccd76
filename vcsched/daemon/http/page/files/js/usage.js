// The usage of a period by queue, namespace or user: a chart for each of the largest, on one scale, a table, and its download.

import { html, svg } from "../lib/lit-html.js";
import { get } from "./api.js";
import { chips, gaps, moment, period, periods, storage } from "./past.js";
import { age, count, number, tail } from "./words.js";

const GROUPS = { queue: "Queue", namespace: "Namespace", user: "User" };
const TYPES = { "": "All GPU types", split: "By GPU type" };
const UNITS = { gpuHours: "GPU-hours", cpuHours: "CPU-hours" };
const LOST = { gpuHours: "lostGpuHours", cpuHours: "lostCpuHours" };
const LOAD = ["GPU utilisation", "Idle GPU-hours"];
const BAR_HOURS = { 1: 1, 7: 6, 30: 24, 365: 120 }; // by the days of the period
const CHARTS = 10;

export async function usage({ query }) {
  const months = lastMonths();
  const month = months.find(({ id }) => id === query.month);
  const { days, name, since, until } = month ?? period(query);
  const group = Object.hasOwn(GROUPS, query.by) ? query.by : "queue";
  const byType = query.types === "split";
  const by = byType ? `${group},gpu-type` : group;
  const barHours = month ? 24 : BAR_HOURS[days];
  const answer = await get("history/usage", { since, until, by, step: barHours * 3600 });
  const unit = Object.hasOwn(UNITS, query.unit) ? query.unit : answer.rows[0]?.gpuHours ? "gpuHours" : "cpuHours";
  const rows = answer.rows.map((row) => ({ ...row, key: nameOf(row) })).sort((a, b) => b[unit] - a[unit]);
  const sum = (field) => number(rows.reduce((total, row) => total + row[field], 0));
  const link = (change) => `#/usage${tail({ ...query, ...change })}`;
  const save = (event) => download(event.target, month ? { since, until, by } : { since, by }, month?.id ?? `${days}d`);
  return html`
    <h1><b>${sum(unit)} ${UNITS[unit]}</b> in ${month ? name : `the last ${name}`}, ${sum(LOST[unit])} of them lost to evictions.</h1>
    <div class="choices">
      ${periods(days, (days) => link({ days, month: "" }))}
      <div class="tools">
        <select aria-label="Calendar month" @change=${(event) => (location.hash = link({ month: event.target.value }))}>
          <option value="" .selected=${!month}>Calendar month</option>
          ${months.map(({ id, name }) => html`<option value=${id} .selected=${id === month?.id}>${name}</option>`)}
        </select>
      </div>
      <div class="tools">${chips(GROUPS, group, (by) => link({ by }))}</div>
      <div class="tools">${chips(TYPES, byType ? "split" : "", (types) => link({ types }))}</div>
      <div class="tools">${chips(UNITS, unit, (unit) => link({ unit }))}</div>
      <div class="tools"><button @click=${save}>Download CSV</button><span class="bad" role="alert"></span></div>
    </div>
    ${storage(answer)} ${gaps(answer, since)}
    ${rows.length
      ? [charts(rows.slice(0, CHARTS), unit, answer, barHours), sums(rows, unit, GROUPS[group] + (byType ? ", GPU type" : ""), answer.resources)]
      : html`<p class="sheet first">No jobs.</p>`}
  `;
}

const nameOf = (row) => row.keys.map((key) => key || "(none)").join(", ");

// This month and the twelve before it, in the browser's time zone.
function lastMonths() {
  const now = new Date();
  const first = (back) => new Date(now.getFullYear(), now.getMonth() - back, 1);
  return Array.from({ length: 13 }, (_, back) => ({
    id: `${first(back).getFullYear()}-${String(first(back).getMonth() + 1).padStart(2, "0")}`,
    name: first(back).toLocaleString("en-GB", { month: "long", year: "numeric" }),
    since: first(back) / 1000,
    until: first(back - 1) / 1000,
  }));
}

async function download(button, asked, periodName) {
  const failure = button.nextElementSibling;
  try {
    const { csv } = await get("history/usage", { ...asked, csv: true });
    const href = URL.createObjectURL(new Blob([csv], { type: "text/csv" }));
    Object.assign(document.createElement("a"), { href, download: `usage-${periodName}.csv` }).click();
    URL.revokeObjectURL(href);
    failure.textContent = "";
  } catch (error) {
    failure.textContent = error.message;
  }
}

function charts(rows, unit, { since, until }, barHours) {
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
    <small>From ${moment(since)} to ${moment(until)}. Each bar covers ${count(barHours, "hour")}, and the highest is ${number(most)} ${UNITS[unit]}.</small>
  </section>`;
}

const hasLoad = (rows) => rows.some((row) => "gpuUtilization" in row);
const loadCells = (row) => (hasLoad([row]) ? [`${Math.round(row.gpuUtilization)}%`, number(row.idleGpuHours)] : ["–", "–"]);

const sums = (rows, unit, grouping, resources) => html`<section class="sheet sums" aria-label="Sums" tabindex="0">
  <table>
    <tr>
      ${[grouping, "Jobs", UNITS[unit], "Lost", "Evictions", "Mean wait", "Longest wait", ...(hasLoad(rows) ? LOAD : [])].map((title) => html`<th>${title}</th>`)}
      ${resources.map((name) => html`<th>Hours of ${name}</th>`)}
    </tr>
    ${rows.map(
      (row) => html`<tr>
        <td>${row.key}</td>
        ${[row.jobs, row[unit], row[LOST[unit]], row.evictions].map((value) => html`<td>${number(value)}</td>`)}
        ${[row.meanWaitSeconds, row.maxWaitSeconds].map((seconds) => html`<td>${row.started ? age(Math.round(seconds)) : "–"}</td>`)}
        ${hasLoad(rows) ? loadCells(row).map((text) => html`<td>${text}</td>`) : ""}
        ${resources.map((name) => html`<td>${number(row.resourceHours[name] ?? 0)}</td>`)}
      </tr>`,
    )}
  </table>
</section>`;
