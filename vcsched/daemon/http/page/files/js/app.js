// Which view is shown, and when it is drawn anew.

import { html, render } from "../lib/lit-html.js";
import { follow, identify, wantsToken } from "./api.js";
import { history } from "./history.js";
import { jobs } from "./jobs.js";
import { log } from "./log.js";
import { nodes } from "./nodes.js";
import { queues } from "./queues.js";
import { usage } from "./usage.js";
import { whatIf } from "./whatif.js";

const VIEWS = { queues, jobs, nodes, try: whatIf, log, history, usage };
const RECORDED = ["history", "usage"]; // they cost database queries, so a timer redraws them, and not every change
const main = document.querySelector("#main");
const health = document.querySelector("#health");

// "#/jobs/research/llama?why=gated" is the view "jobs" with the path ["research", "llama"] and a query.
function place() {
  const [path, query] = location.hash.replace(/^#\/?/, "").split("?");
  const [name, ...rest] = path.split("/").filter(Boolean).map(decodeURIComponent);
  return { name: name in VIEWS ? name : "queues", path: rest, query: Object.fromEntries(new URLSearchParams(query)) };
}

let drawing = null; // the latest drawing, while it waits for its answers
let begun = 0; // drawings are numbered, because their answers can arrive in another order
let drawn = 0;

function draw() {
  const mine = show().finally(() => drawing === mine && (drawing = null));
  return (drawing = mine);
}

async function show() {
  const asked = location.hash;
  const number = ++begun;
  const put = (content) => {
    if (location.hash !== asked || number < drawn) return false; // the user went on, or a later drawing was faster
    drawn = number;
    render(content, main);
    return true;
  };
  const { name, path, query } = place();
  for (const link of document.querySelectorAll("nav a"))
    link.toggleAttribute("aria-current", link.hash === `#/${name}`);
  try {
    if (put(await VIEWS[name]({ path, query, again: draw }))) main.dataset.shows = asked;
  } catch (error) {
    put(wantsToken(error) ? who(error.message) : html`<p class="first">${error.message}</p>`);
  }
}

function who(refusal) {
  const enter = (event) => {
    event.preventDefault();
    identify(event.target.elements.token.value);
    draw();
  };
  return html`<h1>Who are you?</h1>
    <section class="sheet form">
      <form @submit=${enter}>
        <p>${refusal}</p>
        <label for="token">A token for vcsched, from kubectl create token NAME --audience vcsched</label>
        <input id="token" type="password" autocomplete="off" required />
        <button>Show what I may see</button>
      </form>
    </section>`;
}

main.replaceChildren();
addEventListener("hashchange", () => {
  scrollTo(0, 0);
  draw();
});
addEventListener("keydown", (event) => {
  if (event.target.matches("input, textarea, select") || event.ctrlKey || event.metaKey || event.altKey) return;
  const view = Object.keys(VIEWS)[event.key - 1];
  if (view) location.hash = `#/${view}`;
  if (event.key === "/") {
    event.preventDefault();
    main.querySelector("input[type=search]")?.focus();
  }
});
draw();
setInterval(() => !document.hidden && !drawing && RECORDED.includes(place().name) && draw(), 30_000);
follow(
  async (news) => {
    health.className = "";
    health.textContent = `last session ${Math.round(news.ms)} ms`;
    while (drawing) await drawing;
    if (!["try", ...RECORDED].includes(place().name)) await draw();
  },
  (sentence) => {
    health.className = "bad";
    health.textContent = sentence;
  },
);
