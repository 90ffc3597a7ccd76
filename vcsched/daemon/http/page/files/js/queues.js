// Who has what, against whose share it is.

import { html } from "../lib/lit-html.js";
import { repeat } from "../lib/directives/repeat.js";
import { get } from "./api.js";
import { outsideQueues } from "./outside.js";
import { amount, count, number, stage, title } from "./words.js";

const state = { resource: "", open: null, text: "" };
const FEW = 30; // so many queues are all shown at first

export async function queues({ path, again }) {
  const all = await get("queues");
  const { queues, resources } = all;
  if (!resources.includes(state.resource)) state.resource = resources[0];
  state.open ??= new Set(queues.name.length <= FEW ? queues.name : []);
  if (path[0]) openTo(queues, queues.name.indexOf(path[0]));
  const change = (what) => {
    Object.assign(state, what);
    again();
  };
  return html`
    <h1>${headline(all)}</h1>
    ${all.evictionsPaused ? html`<p class="bad" role="alert">Warning: ${all.evictionsPaused}</p>` : ""}
    <div class="two">
      <section aria-label="Queues">
        <div class="tools">
          ${resources.map(
            (name) => html`<button aria-pressed=${name === state.resource} @click=${() => change({ resource: name })}>
              ${title(name)}
            </button>`,
          )}
          <input
            type="search"
            placeholder="Find a queue"
            aria-label="Find a queue"
            .value=${state.text}
            @input=${(event) => change({ text: event.target.value })}
          />
        </div>
        <p class="legend">
          <span><i class="held"></i>in use</span>
          <span><i class="unused"></i>unused share</span>
          <span><i class="borrowed"></i>borrowed</span>
          <span><i class="asked"></i>requested by pending pods</span>
          <span><i class="guaranteed"></i>guarantee</span>
          <span><i class="limit"></i>limit</span>
        </p>
        <div class="sheet queues" role="table" aria-label="Shares">
          <div class="row head" role="row">
            ${["Queue", "0 · its share · twice that", "In use", "Share", "Waiting"].map(
              (title) => html`<span role="columnheader">${title}</span>`,
            )}
          </div>
          ${repeat(rows(queues), (row) => queues.name[row], (row) => line(queues, row, again))}
        </div>
      </section>
      <aside>
        ${outsideQueues(all.outside)}
        <h2>Why jobs wait</h2>
        ${all.why.map(
          ([name, jobs]) => html`<a class="why" href="#/jobs?why=${encodeURIComponent(name)}">
            <span>${stage(name)}</span><b>${number(jobs)}</b>
            <i .style=${`width:${(100 * jobs) / all.why[0][1]}%`}></i>
          </a>`,
        )}
        ${all.why.length ? "" : html`<p class="soft">Nothing waits.</p>`}
      </aside>
    </div>
  `;
}

function headline({ resources, total, unavailable, queues, waiting, outside = [] }) {
  const name = resources[0];
  const top = queues.parent.map((parent, row) => (parent < 0 ? row : -1)).filter((row) => row >= 0);
  const used = top.reduce((sum, row) => sum + queues[name].used[row], 0);
  const closed = unavailable ? `, and ${number(unavailable)} idle on unavailable nodes` : "";
  return html`<b>${number(used)} of ${amount(total[name], name)}</b> are in use${outside.length ? " by queues" : ""}${closed}. ${count(waiting, "job")}
    ${waiting === 1 ? "waits" : "wait"}.`;
}

// A queue that somebody names is in sight: all above it are open.
function openTo(queues, row) {
  for (let above = queues.parent[row] ?? -1; above >= 0; above = queues.parent[above]) state.open.add(queues.name[above]);
}

function rows(queues) {
  const all = queues.name.map((_, row) => row);
  if (state.text) return all.filter((row) => queues.name[row].includes(state.text)).slice(0, 200);
  const largest = (a, b) => queues[state.resource].share[b] - queues[state.resource].share[a];
  const below = (parent) =>
    all
      .filter((row) => queues.parent[row] === parent)
      .sort(largest)
      .flatMap((row) => [row, ...(state.open.has(queues.name[row]) ? below(row) : [])]);
  return below(-1);
}

function line(queues, row, again) {
  const name = queues.name[row];
  const numbers = queues[state.resource];
  const [used, share] = [numbers.used[row], numbers.share[row]];
  const hasBelow = queues.parent.includes(row) && !state.text;
  const waits = waiting(queues, row);
  const isOpen = state.open.has(name);
  const turn = () => {
    if (isOpen) state.open.delete(name);
    else state.open.add(name);
    again();
  };
  return html`<div class="row" role="row" .style=${`--deep:${depth(queues, row)}`}>
    <span role="cell" class="name">
      ${hasBelow
        ? html`<button class="turn" aria-expanded=${isOpen} aria-label="Queues below ${name}" @click=${turn}></button>`
        : html`<i class="turn"></i>`}
      <a href="#/jobs?queue=${encodeURIComponent(name)}">${name}</a>
    </span>
    <span role="cell">${bar(numbers, row)}</span>
    <span role="cell" class="number">${number(used)}</span>
    <span role="cell" class="number ${share >= 0 && used > share ? "over" : ""}">${share < 0 ? "–" : number(share)}</span>
    <span role="cell" class="number">${waits ? count(waits, "job") : "–"}</span>
    ${settings(name, queues.settings[row])}
  </div>`;
}

function settings(name, all) {
  const texts = all.map((each) => `${each.name} ${each.value}${each.queue === name ? "" : ` (from ${each.queue})`}`);
  return all.length ? html`<small role="cell" class="settings">${texts.join(" · ")}</small>` : "";
}

// In a queue and all below it.
const waiting = (queues, row) =>
  queues.parent.reduce((sum, parent, below) => sum + (parent === row ? waiting(queues, below) : 0), queues.waits[row]);

const depth = (queues, row) => (queues.parent[row] < 0 ? 0 : 1 + depth(queues, queues.parent[row]));

// Each bar is drawn to its queue's own share, so that all shares end on one line down the table: left of it a queue has
// some of its share left, right of it it borrows.
function bar({ used, share, asked, guaranteed, limit }, row) {
  const at = (value) => (share[row] > 0 ? Math.min(50 * (value / share[row]), 100) : value > 0 ? 100 : 0);
  const end = at(used[row]);
  const words = `${number(used[row])} used, share ${share[row] < 0 ? "unlimited" : number(share[row])}`;
  return html`<span class="bar" role="img" aria-label=${words}>
    <i class="held" .style=${`width:${Math.min(end, 50)}%`}></i>
    <i class="borrowed" .style=${`left:50%;width:${Math.max(end - 50, 0)}%`}></i>
    <i class="asked" .style=${`left:${end}%;width:${Math.max(at(used[row] + asked[row]) - end, 0)}%`}></i>
    ${guaranteed[row] > 0 ? html`<b class="guaranteed" .style=${`left:${at(guaranteed[row])}%`}></b>` : ""}
    ${limit[row] >= 0 ? html`<b class="limit" .style=${`left:${at(limit[row])}%`}></b>` : ""}
  </span>`;
}
