// What the views of the job history share: the period, times, and warnings about the records.

import { html, nothing } from "../lib/lit-html.js";
import { age, count } from "./words.js";

const PERIODS = { 1: "24 hours", 7: "7 days", 30: "30 days", 365: "365 days" };
const NAMED_GAPS = 3;

export function period(query) {
  const days = Object.hasOwn(PERIODS, query.days) ? query.days : "7";
  const until = Math.ceil(Date.now() / 1000);
  return { days, name: PERIODS[days], since: until - days * 86400, until };
}

// A link for each value of `names`; `link` gives its address.
export const chips = (names, chosen, link) =>
  Object.entries(names).map(
    ([value, name]) => html`<a class="chip" aria-current=${value === chosen ? "true" : nothing} href=${link(value)}>${name}</a>`,
  );

export const periods = (days, link) => html`<div class="tools">${chips(PERIODS, days, link)}</div>`;

export const moment = (at, timeStyle = "short") => new Date(at * 1000).toLocaleString("en-GB", { dateStyle: "medium", timeStyle });

const during = ({ since, until }) => (until ? `for ${age(Math.ceil(until - since))} from ${moment(since)}` : `since ${moment(since)}`);

// The load of a job's GPUs, or "" without readings.
export const load = (job) =>
  job?.gpuUtilization === undefined ? "" : `${Math.round(job.gpuUtilization)}% GPU utilisation · ${count(job.idleGpuHours, "GPU-hour")} idle`;

export const storage = (answer) =>
  answer.temporaryStorage
    ? html`<p class="note">
        <b class="bad">The history is on temporary storage.</b> It is erased whenever its pod is replaced, as in a node drain. An
        administrator can give it a volume or a database.
      </p>`
    : "";

export const gaps = (answer, since = Infinity) => html`
  ${since < answer.recordedSince ? html`<p class="note">The history begins on ${moment(answer.recordedSince)}, so earlier jobs may be missing.</p>` : ""}
  ${answer.gaps
    .slice(-NAMED_GAPS)
    .map((gap) => html`<p class="note">Records may be missing ${during(gap)}: ${gap.cause}.</p>`)}
  ${answer.gaps.length > NAMED_GAPS ? html`<p class="note">These are the last of ${count(answer.gaps.length, "gap")}.</p>` : ""}
`;
