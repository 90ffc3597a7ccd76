// How numbers, times and names of resources are written.

export const number = (value) => value.toLocaleString("en", { maximumFractionDigits: value < 1 ? 2 : value < 10 ? 1 : 0 });

export const count = (value, one, many = `${one}s`) => `${number(value)} ${number(value) === "1" ? one : many}`;

export function age(seconds) {
  if (seconds === null || seconds === undefined) return "?";
  for (const [unit, length, smaller, part] of [["d", 86400, "h", 3600], ["h", 3600, "min", 60], ["min", 60, "s", 1]]) {
    const [whole, rest] = [Math.floor(seconds / length), Math.floor((seconds % length) / part)];
    if (whole >= 2) return `${whole} ${unit}${rest && whole < 10 ? ` ${rest} ${smaller}` : ""}`;
  }
  return `${seconds} s`;
}

// The query of an address, without empty values.
export function tail(query) {
  const given = Object.entries(query).filter(([, value]) => value);
  return given.length ? `?${new URLSearchParams(given)}` : "";
}

const CLASS = "deviceclass/";
const UNITS = { cpu: "CPU", memory: "GiB" };

// "8 GPUs", "1 CPU", "64 GiB"
export function amount(value, resource) {
  if (resource.startsWith(CLASS)) return `${count(value, "device")} of ${resource.slice(CLASS.length)}`;
  const name = UNITS[resource] ?? (resource.endsWith("/gpu") ? "GPU" : resource.split("/").pop());
  return name === name.toUpperCase() ? count(value, name) : `${number(value)} ${name}`;
}

// A GPU type, such as "nvidia.com/gpu:h100", goes by its own name.
export const title = (resource) =>
  resource.split(":")[1] ?? (resource === "memory" ? "Memory, GiB" : amount(0, resource).slice(2));

// How a stage of a reason is told where there is no room for the sentence.
const STAGES = {
  "no room": "There is no room now",
  "waiting for nodes": "Waiting for new nodes",
  "queue share": "The rest is for other queues",
  quota: "The quota of the namespace is full",
  bind: "The API server refuses it",
  volumes: "It waits for volumes",
  "no queue": "Its queue does not exist",
  "nodes unavailable": "Nodes are unavailable to it",
  "does not fit": "The nodes cannot take it",
  "unmet need": "It cannot start as it is",
  "queue limit": "The queue is at its limit",
  held: "Resources are held for another job",
  "no namespace": "Its namespace is being deleted",
  "queue fault": "Its queue cannot run jobs",
  "later stage": "It waits for its operator",
  plugin: "A plugin refuses it",
  "scheduler error": "The scheduler has failed",
  "gang incomplete": "Pods of the gang are missing",
  "no pods": "It has no pods",
  "pod failed": "A pod has failed",
  topology: "No domain holds it",
  "no PodGroup": "Its PodGroup does not exist",
  dependency: "Waits for another job",
  gated: "Held by a gate",
  "queue denied": "Its namespace may not use the queue",
  "queue closed": "The queue is closed",
  reserved: "Nodes are reserved for it",
  waits: "Others are leaving for it",
  "its turn": "Its turn comes next",
  invalid: "Something in it cannot be used",
};

export const stage = (name) => STAGES[name] ?? name;
