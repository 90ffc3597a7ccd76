// The recorded jobs of a period, and the timeline of one.

import { html, nothing } from "../lib/lit-html.js";
import { get } from "./api.js";
import { chips, gaps, load, moment, period, periods, storage } from "./past.js";
import { count, tail } from "./words.js";

const STATES = { "": "All", Completed: "Completed", Failed: "Failed", Cancelled: "Cancelled" };

export async function history({ path: [uid], query }) {
  const { days, name, since } = period(query);
  const { state = "", search = "", after = "" } = query;
  const [list, chosen] = await Promise.all([
    get("history/jobs", { since, state, search, after, limit: 100 }),
    uid ? get("history/job", { uid }).then(timeline, (error) => html`<p class="reason">${error.message}</p>`) : null,
  ]);
  const link = (change) => `#/history${tail({ ...query, after: "", ...change })}`;
  return html`
    <h1><b>${list.next || after ? "Jobs" : count(list.jobs.length, "job")}</b> in the last ${name}.</h1>
    <div class=${chosen ? "of-list" : nothing}>
      ${periods(days, (days) => link({ days }))}
      <div class="tools">
        ${chips(STATES, state, (state) => link({ state }))}
        <input
          type="search"
          placeholder="Name"
          aria-label="Find a job"
          .value=${search}
          @change=${(event) => (location.hash = link({ search: event.target.value }))}
        />
      </div>
      ${storage(list)} ${gaps(list, since)}
    </div>
    <div class="two wide">
      <section class="sheet" aria-label="Jobs">
        ${list.jobs.map((job) => line(job, job.uid === uid, query))} ${list.jobs.length ? "" : html`<p class="first">None.</p>`}
        ${list.next || after
          ? html`<p class="pages">
              ${after ? html`<a href=${link({})}>Latest</a>` : ""} ${list.next ? html`<a href=${link({ after: list.next })}>Earlier</a>` : ""}
            </p>`
          : ""}
      </section>
      <section class="sheet story ${chosen ? "chosen" : "empty"}" aria-label="One job">
        ${chosen ? html`<a class="back" href=${link({ after })}>All jobs</a>${chosen}` : html`<p class="first">Choose a job to see its timeline.</p>`}
      </section>
    </div>
  `;
}

const line = (job, isChosen, query) => html`<a
  class="job"
  aria-current=${isChosen ? "true" : nothing}
  href="#/history/${encodeURIComponent(job.uid)}${tail(query)}"
>
  <b>${job.name}</b> <span class="soft">${job.namespace} · ${job.queue}</span>
  <span class="number ${job.state === "Failed" ? "bad" : ""}">${job.state}</span>
  <small>${[hours(job), load(job), job.evictions && count(job.evictions, "eviction"), job.message].filter(Boolean).join(" · ")}</small>
  <small class="number">${moment(job.ended ?? job.submitted)}</small>
</a>`;

const hours = (job) => (job.gpus ? count(job.gpuHours, "GPU-hour") : count(job.cpuHours, "CPU-hour"));

function timeline(answer) {
  const { job, entries } = answer;
  return html`
    <h2>${job.namespace}/${job.name}</h2>
    <p class="note soft">${job.kind} · priority ${job.priority} · ${count(answer.runCount, "pod")} started · ${[hours(job), load(job)].filter(Boolean).join(" · ")}</p>
    ${gaps(answer)}
    <ul class="timeline" aria-label="Timeline">
      ${entries.map(({ at, what, message }) => html`<li><small>${moment(at, "medium")}</small><b>${what}</b> ${message}</li>`)}
    </ul>
  `;
}
