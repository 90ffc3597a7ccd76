// The devices that pods hold outside any queue, by namespace.

import { html } from "../lib/lit-html.js";
import { amount, count } from "./words.js";

// An amount is a quantity of Kubernetes, which may have a suffix.
const held = ({ used, resource }) => (Number.isNaN(Number(used)) ? used : amount(Number(used), resource));

export const outsideQueues = (rows = []) =>
  rows.length
    ? html`<h2>Outside any queue</h2>
        <table aria-label="Outside any queue">
          <tr><th>Namespace</th><th>uses</th><th>in</th></tr>
          ${rows.map(
            (row) => html`<tr>
              <td>${row.namespace || html`<span class="soft">Those you may not see</span>`}</td>
              <td><b>${held(row)}</b></td>
              <td>${count(row.pods, "pod")}</td>
            </tr>`,
          )}
        </table>`
    : "";
