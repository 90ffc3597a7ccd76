// Questions to the scheduler. Answers that cannot be had are errors with a sentence for people.

// Whoever comes over the network needs a token. It is forgotten with the tab.
export const identify = (token) => sessionStorage.setItem("token", token.trim());

// Only the TLS port asks for a token, with 401. Plain HTTP refuses with 403, and must never be sent one.
export const wantsToken = ({ status }) => status === 401 || (status === 403 && sessionStorage.getItem("token") !== null);

async function ask(path, options) {
  const token = sessionStorage.getItem("token");
  let reply;
  try {
    reply = await fetch(path, { ...options, headers: token ? { Authorization: `Bearer ${token}` } : {} });
  } catch {
    throw new Error("The scheduler does not answer. This page tries again by itself.");
  }
  if (!reply.ok) throw Object.assign(new Error((await reply.text()).trim()), { status: reply.status });
  return reply.json();
}

export const get = (path, query = {}) => ask(`api/${path}?${new URLSearchParams(query)}`);

export const post = (path, query, body) =>
  ask(`api/${path}?${new URLSearchParams(query)}`, { method: "POST", body });

// Calls `onChange` whenever something has changed, at least a second after its last call has finished,
// and `onLost` with a sentence while nobody answers.
export async function follow(onChange, onLost) {
  let since = -1;
  for (;;) {
    await new Promise((resolve) => setTimeout(resolve, 1000));
    if (document.hidden) continue;
    try {
      const news = await get("changes", { since });
      if (news.changes !== since) {
        since = news.changes;
        await onChange(news);
      }
    } catch (error) {
      onLost(error.message);
    }
  }
}
