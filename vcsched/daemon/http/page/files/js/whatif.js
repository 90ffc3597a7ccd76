// What would happen with a job that is not there yet, or with another share? Nothing is written.

import { html } from "../lib/lit-html.js";
import { post } from "./api.js";
import { count, number } from "./words.js";

const EXAMPLE = `apiVersion: batch/v1
kind: Job
metadata: { name: train }
spec:
  parallelism: 4
  template:
    metadata:
      annotations: { scheduling.volcano.sh/group-min-member: "4" }
    spec:
      schedulerName: volcano
      containers:
        - { name: main, image: train, resources: { requests: { cpu: "8" } } }
`;
const state = { manifest: EXAMPLE, share: "research.capability.cpu=500", result: null };

export async function whatIf({ again }) {
  const look = (ask) => async (event) => {
    event.preventDefault();
    state.result = html`<p class="soft">Trying it in a copy of the scheduler…</p>`;
    again();
    try {
      state.result = await ask();
    } catch (error) {
      state.result = html`<p class="reason">${error.message}</p>`;
    }
    again();
  };
  return html`
    <h1>What if? <span class="soft">The scheduler tries it on a copy of itself.</span></h1>
    <div class="two wide">
      <section class="sheet form" aria-label="Question">
        <form @submit=${look(job)}>
          <label for="manifest">A job that is not there yet</label>
          <textarea id="manifest" rows="16" spellcheck="false" .value=${state.manifest}
            @input=${(event) => (state.manifest = event.target.value)}></textarea>
          <button>Where would it go?</button>
        </form>
        <form @submit=${look(share)}>
          <label for="share">Another share of a queue</label>
          <input id="share" spellcheck="false" .value=${state.share} @input=${(event) => (state.share = event.target.value)} />
          <button>What would change?</button>
        </form>
      </section>
      <section class="sheet story" aria-label="Answer" aria-live="polite">
        ${state.result ?? html`<p class="first">The answer comes here.</p>`}
      </section>
    </div>
  `;
}

async function job() {
  const jobs = await post("plan", {}, state.manifest);
  return jobs.map(
    (job) => html`
      <h2>${job.job}</h2>
      <p class="reason">
        ${job.starts
          ? `It would start now${job.domain ? ` in ${job.domain}` : ""} on ${count(job.nodes.length, "node")}.`
          : `It ${job.stopped ? "may start" : "would wait"}: ${job.why?.sentence ?? "its turn has not come"}`}
      </p>
      ${job.evicts.length
        ? html`<p>Would evict: ${job.evicts.map(([key, pods]) => `${key} (${count(pods, "pod")})`).join(", ")}.</p>`
        : ""}
      ${job.gpuHoursLost ? html`<p>Work lost: ${job.gpuHoursLost.toFixed(1)} GPU-hours.</p>` : ""}
      <ul class="against">${job.nodes.map(([node, pods]) => html`<li><b>${number(pods)}</b> ${node}</li>`)}</ul>
    `,
  );
}

async function share() {
  const [place, value] = state.share.split("=");
  const [queue, field, ...resource] = place.split(".");
  const told = await post("plan", { what: "queue", queue, field, resource: resource.join("."), value: value ?? "" });
  const amounts = { [resource.join(".")]: value };
  const patch = { [field]: { weight: Number(value), guarantee: { resource: amounts } }[field] ?? amounts };
  const queues = Object.entries(told.queues);
  return html`
    <p class="reason">
      In the next ${told.sessions} sessions ${count(told.placed[1], "pod")} would be placed instead of
      ${number(told.placed[0])}, and ${number(told.evicted[1])} evicted instead of ${number(told.evicted[0])}.
    </p>
    ${told.starts.length ? html`<p>Would start: ${told.starts.slice(0, 20).join(", ")}.</p>` : ""}
    ${told.waits.length ? html`<p>Would wait: ${told.waits.slice(0, 20).join(", ")}.</p>` : ""}
    <ul class="against">
      ${queues.slice(0, 30).map(([name, [before, after]]) => html`<li><b>${name}</b> ${holds(before)} → ${holds(after)}</li>`)}
    </ul>
    <h3>To make it so</h3>
    <pre>kubectl patch queue ${queue} --type merge -p '${JSON.stringify({ spec: patch })}'</pre>
  `;
}

const holds = (amounts) =>
  Object.entries(amounts)
    .map(([name, amount]) => `${name} ${amount}`)
    .join(", ") || "nothing";
