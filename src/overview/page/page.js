// Fetches the page again, and changes only the nodes that differ. So focus, selection and open sections stay.

const INTERVAL_MS = 2000;
const TYPING_PAUSE_MS = 150;

/**
 * @param {ChildNode} shown
 * @param {ChildNode} fetched
 */
function update(shown, fetched) {
  if (shown instanceof HTMLDetailsElement && fetched instanceof HTMLDetailsElement) {
    fetched.open = shown.open;
  }
  if (!shown.cloneNode().isEqualNode(fetched.cloneNode())) {
    shown.replaceWith(fetched);
    return;
  }
  const before = [...shown.childNodes];
  const after = [...fetched.childNodes];
  for (const child of after) {
    const old = before.shift();
    if (old) update(old, child);
    else shown.appendChild(child);
  }
  for (const old of before) old.remove();
}

async function refresh() {
  const address = location.href;
  try {
    const response = await fetch(address, { signal: AbortSignal.timeout(5 * INTERVAL_MS) });
    if (!response.ok) throw new Error(response.statusText);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    // The filter has changed meanwhile.
    if (address !== location.href) return;
    document.title = page.title;
    update(document.body, page.body);
  } catch {
    document.title = "Unknown: no connection";
    document.getElementById("offline")?.removeAttribute("hidden");
  }
}

async function keepRefreshing() {
  await refresh();
  setTimeout(keepRefreshing, INTERVAL_MS);
}

let typing = 0;

// The server filters, because the page has only the first rows. The address keeps the filter for a link.
document.addEventListener("input", ({ target }) => {
  if (!(target instanceof HTMLInputElement)) return;
  const others = location.search.replace(/&filter=[^&]*/, "");
  history.replaceState(null, "", `${others}&filter=${encodeURIComponent(target.value)}`);
  clearTimeout(typing);
  typing = window.setTimeout(refresh, TYPING_PAUSE_MS);
});

const filter = document.querySelector("input");
if (filter) filter.value = new URLSearchParams(location.search).get("filter") ?? "";

setTimeout(keepRefreshing, INTERVAL_MS);
