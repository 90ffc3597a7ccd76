// What would happen with a job that is not there yet, another share, or other nodes? Nothing is written.

import { html } from "../lib/lit-html.js";
import { post } from "./api.js";
import { number } from "./words.js";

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
const SHOWN = 30;
const state = { manifest: EXAMPLE, share: "", drain: "", add: "", result: null, asked: 0 };

export async function whatIf({ again }) {
  const look = (ask) => async (event) => {
    event.preventDefault();
    const mine = ++state.asked;
    state.result = html`<p class="soft">Trying it in a copy of the scheduler…</p>`;
    again();
    const result = await ask().catch((error) => html`<p class="reason">${error.message}</p>`);
    if (mine === state.asked) state.result = result;
    again();
  };
  const field = (name, label, hint) => html`
    <label for=${name}>${label}</label>
    <input id=${name} spellcheck="false" placeholder=${hint} .value=${state[name]}
      @input=${(event) => (state[name] = event.target.value)} />
  `;
  return html`
    <h1>What if? <span class="soft">The scheduler tries it on a copy of itself.</span></h1>
    <div class="two wide">
      <section class="sheet form" aria-label="Question">
        <form @submit=${look(job)}>
          <label for="manifest">A job that is not there yet</label>
          <textarea id="manifest" rows="13" spellcheck="false" .value=${state.manifest}
            @input=${(event) => (state.manifest = event.target.value)}></textarea>
          <button>Where would it go?</button>
        </form>
        <form @submit=${look(() => change({ what: "queue", share: state.share }))}>
          ${field("share", "Another share of a queue", "QUEUE.capability.nvidia.com/gpu=16")}
          <button>What would change?</button>
        </form>
        <form @submit=${look(() => change({ what: "nodes", drain: state.drain, add: state.add }))}>
          ${field("drain", "Nodes to drain", "NODE, NODE")} ${field("add", "Nodes to add, like one that exists", "NODE=4")}
          <button>What would happen?</button>
        </form>
      </section>
      <section class="sheet story" aria-label="Answer" aria-live="polite">
        ${state.result ?? html`<p class="first">The answer comes here.</p>`}
      </section>
    </div>
  `;
}

async function job() {
  const jobs = await post("plan", { what: "manifest" }, state.manifest);
  return jobs.map((job) => html`<h2>${job.job}</h2>${job.says.map(statement)}`);
}

async function change(query) {
  const { says, command } = await post("plan", query);
  return html`${says.map(statement)} ${command ? html`<h3>To make it so</h3><pre>${command}</pre>` : ""}`;
}

const statement = ({ text, items }, place) => html`
  <p class=${place ? "" : "reason"}>${text}</p>
  ${items.length
    ? html`<ul class="against">
        ${items.slice(0, SHOWN).map((item) => html`<li>${item}</li>`)}
        ${items.length > SHOWN ? html`<li>and ${number(items.length - SHOWN)} more</li>` : ""}
      </ul>`
    : ""}
`;
