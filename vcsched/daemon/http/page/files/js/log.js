// What happened, and when: the last day by minutes, and who was evicted for whom.

import { html, nothing, svg } from "../lib/lit-html.js";
import { get } from "./api.js";
import { count, number, title } from "./words.js";

const WIDTH = 1000;
const HEIGHT = 44;
const NEAR = 15; // minutes around the chosen one

export async function log({ path }) {
  const { resource, minutes, evictions } = await get("minutes");
  const last = minutes.at.at(-1) ?? 0;
  const first = Math.min(minutes.at[0] ?? last, last - 60);
  const chosen = minuteOf(path[0], last);
  const near = evictions.filter(({ at }) => chosen === null || Math.abs(at / 60 - chosen) <= NEAR).reverse();
  const charts = [
    [`${title(resource)} in use`, minutes.used, Math.max(...minutes.total, 1)],
    ["Jobs that wait", minutes.waiting],
    ["Pods bound", minutes.bound],
    ["Pods evicted", minutes.evicted],
    ["Longest session, ms", minutes.longest_ms],
  ];
  const sum = (values) => values.reduce((a, b) => a + b, 0);
  return html`
    <h1>
      ${chosen === null
        ? html`<b>${count(sum(minutes.bound), "pod")} bound, ${number(sum(minutes.evicted))} evicted</b> since ${dated(first)}.`
        : html`<b>Around ${dated(chosen)}</b> ${near.length ? count(near.length, "pod") : "no pod"}
            ${near.length === 1 ? "was" : near.length ? "were" : "was"} evicted. <a href="#/log">The whole day</a>`}
    </h1>
    <section class="sheet charts" aria-label="The last day">
      ${charts.map(
        ([name, values, most = Math.max(...values, 1)]) => html`<div class="chart">
          <span>${name}</span>${chart(name, minutes.at, values, most, first, last, chosen)}
          <b class="number">${number(values.at(-1) ?? 0)}</b>
        </div>`,
      )}
    </section>
    <section class="sheet" aria-label="Evictions">
      ${near.length ? "" : html`<p class="first">No pod was evicted.</p>`}
      ${near.slice(0, 200).map(
        (each) => html`<p class="event">
          <a href="#/log/${clock(each.at / 60)}">${dated(each.at / 60)}</a>
          <span>${each.pod} was evicted${each.for ? html` for ${each.for.includes("/") ? html`<a href="#/jobs/${each.for}">${each.forName}</a>` : each.for}` : ""}</span>
          <small>${each.reason}</small>
        </p>`,
      )}
    </section>
  `;
}

const clock = (minute) => new Date(minute * 60000).toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });

// A time that is not today has its date.
function dated(minute) {
  const day = new Date(minute * 60000);
  if (day.toDateString() === new Date().toDateString()) return clock(minute);
  return `${day.toLocaleDateString("en-GB", { day: "numeric", month: "short" })} ${clock(minute)}`;
}

// "03:12" is the last time that the clock showed this.
function minuteOf(text, last) {
  const [hours, minutes] = (text ?? "").split(":").map(Number);
  if (!text || Number.isNaN(hours + minutes)) return null;
  const day = new Date(last * 60000).setHours(hours, minutes, 0, 0) / 60000;
  return day > last ? day - 1440 : day;
}

function chart(name, at, values, most, first, last, chosen) {
  const x = (minute) => (WIDTH * (minute - first)) / Math.max(last - first, 1);
  const points = values.map((value, index) => `${x(at[index]).toFixed(1)},${(HEIGHT * (1 - value / most)).toFixed(1)}`);
  const go = (event) => {
    const part = event.offsetX / event.currentTarget.clientWidth;
    location.hash = `#/log/${clock(first + part * (last - first))}`;
  };
  return html`<svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" role="img" aria-label=${name} @click=${go}>
    ${svg`<polyline points=${points.join(" ")} />`}
    ${chosen === null ? nothing : svg`<line x1=${x(chosen)} x2=${x(chosen)} y1="0" y2=${HEIGHT} />`}
  </svg>`;
}
