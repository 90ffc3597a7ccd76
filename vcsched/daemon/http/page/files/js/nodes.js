// The Nodes view: free resources by topology domain, and the pods of one node.

import { html, nothing } from "../lib/lit-html.js";
import { get } from "./api.js";
import { outsideQueues } from "./outside.js";
import { amount, count, number, tail, title } from "./words.js";

const PIECES = [1, 2, 4, 8, 16, 32, 64];
const NAMED = 400; // more nodes than this are drawn as small cells without names

export async function nodes({ path, query }) {
  const [all, detail] = await Promise.all([
    get("nodes", { resource: query.resource ?? "", by: query.by ?? "" }),
    path[0] ? get("node", { key: path[0] }) : null,
  ]);
  const link = (change) => `#/nodes${tail({ ...query, ...change })}`;
  const text = query.text ?? "";
  const rows = [...all.name.keys()].filter((row) => all.name[row].includes(text) && (!query.in || all.domain[row] === query.in));
  const open = rows.filter((row) => !all.closed[row]);
  const free = sum(open, all.free);
  const held = sum(open, all.held);
  const most = Math.max(0, ...open.map((row) => all.free[row]));
  const chosen = detail ? all.name.indexOf(path[0]) : -1;
  const domains = grouped(all, rows);
  const isNamed = rows.length <= NAMED;
  return html`
    <h1>
      ${free
        ? html`<b>${amount(free, all.resource)} ${free === 1 ? "is" : "are"} free</b>, at most ${number(most)} on one node${held ? `; ${number(held)} of that is held for waiting jobs` : ""}.`
        : html`<b>Nothing is free</b> of ${amount(sum(rows, all.has), all.resource)}.`}
    </h1>
    <div class="tools ${chosen >= 0 ? "of-list" : ""}">
      ${all.resources.map(
        (name) => html`<a class="chip" aria-current=${name === all.resource ? "true" : nothing} href=${link({ resource: name })}>${title(name)}</a>`,
      )}
      <label class="choice">
        Group by
        <select @change=${(event) => (location.hash = link({ by: event.target.value, in: "" }))}>
          ${all.groupings.map(([by, name]) => html`<option value=${by} .selected=${by === all.by}>${name}</option>`)}
        </select>
      </label>
      ${query.in ? html`<a class="chip" href=${link({ in: "" })}>Show all domains</a>` : ""}
      <input
        type="search"
        placeholder="Find a node"
        aria-label="Find a node"
        .value=${text}
        @change=${(event) => (location.hash = link({ text: event.target.value }))}
      />
    </div>
    <div class="two">
      <section class="sheet map" aria-label="Nodes">
        <p class="legend">
          <span><i class="glass free"></i>free</span>
          ${held ? html`<span><i class="glass withheld"></i>held for waiting jobs</span>` : ""}
          <span><i class="glass"></i>in use</span>
          <span><i class="glass none"></i>has no ${all.resource === "memory" ? "memory" : title(all.resource)}</span>
          <span><i class="glass closed"></i>out of service</span>
          ${open.some((row) => all.mark?.[row]) ? html`<span><i class="glass marked"></i>tried last, or maintenance due</span>` : ""}
          ${isNamed ? "" : html`<span>Choose a domain or search to see names.</span>`}
        </p>
        ${[...domains].map(
          ([domain, members]) => html`<div class="zone">
            <h2>
              ${domain ? html`<a href=${link({ in: domain })}>${domain}</a>` : domains.size > 1 ? "In no domain" : "All nodes"}
              <span class="soft">
                ${count(members.length, "node")} · ${number(sum(members.filter((row) => !all.closed[row]), all.free))} of
                ${amount(sum(members, all.has), all.resource)} free
              </span>
            </h2>
            <div class=${isNamed ? "tiles" : "cells"}>${members.map((row) => cell(all, row, row === chosen, isNamed, query))}</div>
          </div>`,
        )}
        ${rows.length ? "" : html`<p class="first">No nodes found.</p>`}
      </section>
      <aside class=${chosen >= 0 ? "chosen" : ""}>
        ${chosen >= 0 ? html`<a class="back" href=${link({})}>All nodes</a>${about(all, chosen, detail)}` : ""}
        ${outsideQueues(all.outside)}
        <h2>How many more pods fit</h2>
        <table>
          <tr><th>Each requests</th><th>pods</th><th>on</th></tr>
          ${PIECES.filter((piece) => piece <= Math.max(...all.has, 1)).map((piece) => {
            const fits = open.map((row) => Math.floor((all.free[row] - all.held[row]) / piece)).filter(Boolean);
            return html`<tr>
              <td>${amount(piece, all.resource)}</td>
              <td><b>${number(fits.reduce((a, b) => a + b, 0))}</b></td>
              <td>${count(fits.length, "node")}</td>
            </tr>`;
          })}
        </table>
        ${open.length < rows.length ? html`<p class="soft">${count(rows.length - open.length, "node")} out of service.</p>` : ""}
      </aside>
    </div>
  `;
}

const sum = (rows, values) => rows.reduce((total, row) => total + values[row], 0);

function grouped(all, rows) {
  const domains = new Map();
  for (const row of rows) {
    if (!domains.has(all.domain[row])) domains.set(all.domain[row], []);
    domains.get(all.domain[row]).push(row);
  }
  return domains;
}

// The blue part of a cell is free for any job, and the striped part is held for waiting jobs.
function cell(all, row, isChosen, isNamed, query) {
  const [name, has, free] = [all.name[row], all.has[row], all.free[row]];
  const state = all.closed[row] ? "closed" : has ? "" : "none";
  const held = all.held[row] ? `, ${number(all.held[row])} held` : "";
  const percent = (part) => (has ? Math.round((100 * part) / has) : 0);
  const mark = all.closed[row] ? "" : all.mark?.[row];
  const use = { closed: all.outage[row], none: "none" }[state] ?? `${number(free)} of ${number(has)} free${held}`;
  const said = mark ? `${use}, ${mark}` : use;
  return html`<a href="#/nodes/${name}${tail(query)}" aria-current=${isChosen} title="${name}: ${said}" aria-label=${isNamed ? nothing : `${name}: ${said}`}>
    <i class="glass ${state} ${mark ? "marked" : ""}" .style=${`--free:${percent(free - all.held[row])}%;--unused:${percent(free)}%`}></i>
    ${isNamed ? html`<span>${name}</span> <small>${said}</small>` : ""}
  </a>`;
}

const about = (all, row, { resources, pods, health = [] }) => html`
  <h2>${all.name[row]}</h2>
  <p class="soft">${[all.domain[row], all.kind[row], all.outage[row]].filter(Boolean).join(" · ")}</p>
  ${health.map((note) => html`<p class="over">${note}</p>`)}
  <table>
    ${resources.map(([name, free, has]) => html`<tr><td>${title(name)}</td><td><b>${number(free)}</b> of ${number(has)} ${all.closed[row] ? "unused" : "free"}</td></tr>`)}
  </table>
  <h2>${count(pods.length, "pod")}</h2>
  <ul class="pods">
    ${pods.map(
      ({ pod, job, requests, devices }) => html`<li>
        ${job ? html`<a href="#/jobs/${job}">${pod}</a>` : pod}
        <small>${requests.map(([name, value]) => amount(value, name)).join(", ")}</small>
        ${devices.length ? html`<small>${devices.join(", ")}</small>` : ""}
      </li>`,
    )}
  </ul>
`;
