// Fetches the page again, and changes only the nodes that differ. So focus, selection and open sections stay.

const INTERVAL_MS = 2000;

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
  try {
    const response = await fetch(location.href, { signal: AbortSignal.timeout(5 * INTERVAL_MS) });
    if (!response.ok) throw new Error(response.statusText);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    document.title = page.title;
    update(document.body, page.body);
  } catch {
    document.title = "Unknown: no connection";
    document.getElementById("offline")?.removeAttribute("hidden");
  }
  setTimeout(refresh, INTERVAL_MS);
}

setTimeout(refresh, INTERVAL_MS);
