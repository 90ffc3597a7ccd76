// Why does my job wait, when does it start, what can I change?

import { html, nothing } from "../lib/lit-html.js";
import { repeat } from "../lib/directives/repeat.js";
import { get } from "./api.js";
import { load } from "./past.js";
import { age, amount, count, number, stage, tail } from "./words.js";

const RUNNING = 20; // so many running jobs are listed below the waiting ones
const STATES = {
  "": { name: "Waiting", one: "waits", many: "wait" },
  runs: { name: "Running", one: "runs", many: "run" },
  suspended: { name: "Suspended", one: "is suspended", many: "are suspended" },
};
const stories = new Map(); // what was asked about a job: its reason, what would help, when it starts

const LOADS_MS = 30_000; // the history has a new reading each minute
let loads = { asked: -Infinity, byName: new Map() };

// Asks the history for the load of running jobs. The view neither waits for it nor needs it.
async function refreshLoads(again) {
  if (performance.now() - loads.asked < LOADS_MS) return;
  loads.asked = performance.now();
  const { jobs } = await get("history/gpus").catch(() => ({ jobs: [] }));
  const hadAny = loads.byName.size;
  loads.byName = new Map(jobs.map((job) => [`${job.kind}/${job.namespace}/${job.name}`, job]));
  if (hadAny || jobs.length) again();
}

export async function jobs({ path, query, again }) {
  const key = path.length === 2 ? path.join("/") : "";
  const state = Object.hasOwn(STATES, query.state) ? query.state : "";
  const [list, running, told] = await Promise.all([
    get("jobs", query),
    state || query.why ? null : get("jobs", { ...query, state: "runs", after: "" }),
    key ? story(key) : null,
  ]);
  if (state === "runs" || running?.count) refreshLoads(again);
  const link = (change) => `#/jobs${tail({ ...query, ...change })}`;
  const total = list.count + list.others;
  const tools = told ? "tools of-list" : "tools";
  const lines = (jobs) =>
    repeat(
      jobs,
      (job) => job.key,
      (job) => html`<a class="job" aria-current=${job.key === key ? "true" : nothing} href="#/jobs/${job.key}${tail(query)}">
        <b>${job.name}</b> <span class="soft">${job.key.split("/")[0]} · ${job.queue}</span>
        <span class="number">${asks(job, list.resource)}</span>
        <small>${says(job)}</small><small class="number">${age(job.age)}${start(job)}</small>
      </a>`,
    );
  return html`
    <h1>
      <b>${count(total, "job")}</b> ${STATES[state][total === 1 ? "one" : "many"]}${query.queue ? html` in ${query.queue}` : ""}${query.text
        ? html` with “${query.text}” in the name`
        : ""}.
    </h1>
    <div class=${tools}>
      ${Object.entries(STATES).map(
        ([each, { name }]) => html`<a class="chip" aria-current=${each === state ? "true" : nothing} href=${link({ state: each, why: "", after: "" })}>${name}</a>`,
      )}
      <input
        type="search"
        placeholder="Name, namespace or queue"
        aria-label="Find a job"
        .value=${query.text ?? ""}
        @change=${(event) => (location.hash = link({ text: event.target.value, after: "" }))}
      />
    </div>
    ${list.stages.length
      ? html`<div class=${tools}>
          ${list.stages.map(
            ([name, jobs]) => html`<a
              class="chip"
              aria-current=${query.why === name ? "true" : nothing}
              href=${link({ why: query.why === name ? "" : name, after: "" })}
              >${stage(name)} <b>${number(jobs)}</b></a
            >`,
          )}
        </div>`
      : ""}
    <div class="two wide">
      <div>
        <section class="sheet" aria-label="Jobs">
          ${lines(list.jobs)} ${total ? "" : html`<p class="first">None.</p>`} ${pages(list, query, link)}
          ${list.others ? html`<p class="pages">${count(list.others, "job")} in namespaces that you may not list</p>` : ""}
        </section>
        ${running?.count
          ? html`<h2 class="below">${count(running.count, "job")} running</h2>
              <section class="sheet" aria-label="Running jobs">
                ${lines(running.jobs.slice(0, RUNNING))}
                ${running.count > RUNNING ? html`<p class="pages"><a href=${link({ state: "runs", after: "" })}>All running jobs</a></p>` : ""}
              </section>`
          : ""}
      </div>
      <section class="sheet story ${told ? "chosen" : "empty"}" aria-label="One job">
        ${told
          ? html`<a class="back" href=${link({})}>All jobs</a>${told.answer ? tell(told, again) : html`<p class="reason">${told.error}</p>`}`
          : html`<p class="first">Choose a job to see what holds it back.</p>`}
      </section>
    </div>
  `;
}

function says(job) {
  const measured = job.placed ? loads.byName.get(`${job.kind}/${job.key.split("/")[0]}/${job.name}`) : undefined;
  return [job.says, load(measured), measured?.idleWarning].filter(Boolean).join(" · ");
}

function asks(job, resource) {
  const pods = job.stage || !job.placed ? job.needs : job.placed;
  return job.each ? `${pods} × ${amount(job.each, resource)}` : count(pods, "pod");
}

function pages(list, query, link) {
  const after = Number(query.after ?? 0);
  if (list.count <= 100) return "";
  return html`<p class="pages">
    ${after ? html`<a href=${link({ after: after - 100 || "" })}>Before</a>` : ""}
    ${number(after + 1)} to ${number(Math.min(after + 100, list.count))}
    ${after + 100 < list.count ? html`<a href=${link({ after: after + 100 })}>Next</a>` : ""}
  </p>`;
}

async function story(key) {
  try {
    const answer = await get("job", { key });
    stories.set(key, { ...stories.get(key), key, answer });
    return stories.get(key);
  } catch (error) {
    return { error: error.message }; // it has ended, or cannot be read; the list stays
  }
}

function tell(told, again) {
  const { key, answer } = told;
  const isOpen = (found) => found === "asking" || found?.running;
  const look = (what) => async () => {
    if (isOpen(stories.get(key)[what])) return;
    const note = (found) => {
      stories.set(key, { ...stories.get(key), [what]: found });
      return again();
    };
    const trial = Math.random().toString(36).slice(2); // an unfinished answer is polled under this name
    note("asking");
    while (isOpen(stories.get(key)[what]))
      await note(await get(what, { key: answer.podGroup, trial }).catch((error) => error.message));
  };
  const { gang, why, nodes, trouble } = answer;
  const measured = gang.placed ? loads.byName.get(`${answer.kind}/${answer.name}`) : undefined;
  const succeeded = gang.statuses.succeeded ?? 0;
  return html`
    <h2>${answer.name}</h2>
    <p class="soft">
      <a href="#/queues/${answer.queue}">${answer.queue}</a> · priority ${answer.priority} ·
      ${gang.placed - succeeded} of ${gang.created - succeeded + (gang.statuses.failed ?? 0)} pods placed, minimum ${gang.needs}
      ${answer.progress ? `· ${answer.progress}` : ""}
    </p>
    <p class="reason">${(trouble ?? why)?.sentence ?? "Nothing holds it back."}</p>
    ${answer.timeLimit ? html`<p class="time-limit">Time limit: ${answer.timeLimit}.</p>` : ""}
    ${answer.domain ? html`<p class="domain">Its pods are in <b>${answer.domain}</b>.</p>` : ""}
    ${answer.devices.length
      ? html`<p>It holds ${answer.devices.map(([driver, held]) => `${count(held, "device")} of ${driver}`).join(", ")}.</p>`
      : ""}
    ${measured ? html`<p>${load(measured)}</p>` : ""} ${measured?.idleWarning ? html`<p class="over">${measured.idleWarning}</p>` : ""}
    ${answer.ahead ? ahead(answer.ahead) : ""} ${answer.warnings.map((text) => html`<p class="over">${text}</p>`)}
    ${why && (!trouble || gang.statuses.pending)
      ? html`
          <h3>When does it start? <button @click=${look("when")}>Estimate</button></h3>
          ${estimate(told.when)}
          <h3>What would make it start? <button @click=${look("helps")}>Try</button></h3>
          ${helps(told.helps)}
        `
      : ""}
    ${nodes?.reasons.length
      ? html`<h3>What stands against it, on ${count(nodes.examined, "node")}</h3>
          <ul class="against">
            ${nodes.reasons.map(({ reason, nodes }) => html`<li><b>${number(nodes)}</b> ${reason}</li>`)}
          </ul>`
      : ""}
  `;
}

const start = ({ startsInSeconds, startIsGuessed, needsAutoscaler }) =>
  startsInSeconds ? ` · starts in ${startIsGuessed || needsAutoscaler ? "~" : ""}${age(startsInSeconds)}` : "";

const ahead = ({ waiting, first, queues }) => html`<p class="ahead">
  ${waiting ? `Ahead of it in its queue: ${count(waiting, "job")}, first ${first}.` : "It is first in its queue."}
  ${queues.length ? `Queues whose turn comes first: ${queues.slice(0, 3).map(([name, jobs]) => `${name} (${number(jobs)})`).join(", ")}.` : ""}
</p>`;

function estimate(when) {
  if (!when || when === "asking") return html`<p class="soft">${when ? "The cluster lives on in a copy…" : ""}</p>`;
  if (typeof when === "string") return html`<p>${when}</p>`;
  if (when.started) return html`<p>It has started.</p>`;
  if (when.why?.stage === "waiting for nodes") return html`<p>When its new nodes are ready.</p>`;
  if (when.why && when.needsAutoscaler) return html`<p>No estimate, since it depends on the autoscaler.</p>`;
  if (["no pods", "pod failed", "gang incomplete", "quota"].includes(when.why?.stage)) return html`<p>No estimate: ${when.why.sentence}</p>`;
  if (when.stoppedAtSeconds !== null)
    return html`<p>No estimate: the simulation ran out of time, and it had not started after ${age(when.stoppedAtSeconds)}.</p>`;
  if (when.withinSeconds) return html`<p><b>In about ${age(when.withinSeconds)}</b>, or sooner if pods with unknown run times end.</p>`;
  if (when.seconds === null || !when.reliable)
    return html`<p>${when.why ? `Not unless something changes: ${when.why.sentence}` : "No estimate: the run times of the pods before it are unknown."}</p>`;
  const [about, low, high] = [when.seconds, ...when.between].map(age);
  return html`<p>
    <b>In about ${about}</b>${low === about && high === about ? "" : `, between ${low} and ${high === "?" ? "an unknown time" : high}`}.
    ${when.domain ? `Expected in ${when.domain}.` : ""}
    ${when.needsAutoscaler ? "This assumes that the autoscaler adds the nodes that jobs ask for." : ""}
  </p>`;
}

function helps(told) {
  if (!told || told === "asking") return html`<p class="soft">${told ? "Trying, each in a copy of the scheduler…" : ""}</p>`;
  if (typeof told === "string") return html`<p>${told}</p>`;
  const { found, untried, tried, running } = told;
  const more = running ? `Trying… ${count(tried, "change")} so far.` : untried ? `${count(untried, "change")} took too long to try.` : "";
  if (!found.length) return html`<p>${more || "No small change that was tried would."}</p>`;
  return html`<ul class="helps">
    ${found.map(
      ({ change, evicts }) => html`<li>
        ${change}
        <small>${evicts.length ? `would evict: ${evicts.map(([job]) => job).join(", ")}` : "no evictions"}</small>
      </li>`,
    )}
    ${more ? html`<li class="soft">${more}</li>` : ""}
  </ul>`;
}
