// Runs a real Prometheus on loopback, with a prepared history instead of targets.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

export type Labels = Record<string, string>;
/** Times are in seconds since 1970. */
export type Sample = { metric: string; labels: Labels; time: number; value: number };
export type Series = { labels: Labels; points: [time: number, value: number][] };
export type Programs = { prometheus: string; promtool: string };
/** Without `from`, the query is an instant query. */
export type Query = (expression: string, to: number, from?: number) => Promise<Series[]>;

type Point = [number, string];
type Answer = { error?: string; data?: { result: { metric: Labels; value?: Point; values?: Point[] }[] } };

const STEP_SECONDS = 60;
const START_TIMEOUT_MILLISECONDS = 300_000;

export async function withPrometheus(
  programs: Programs,
  samples: Sample[],
  work: (query: Query) => Promise<void>,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "dashboards-"));
  try {
    backfill(programs.promtool, samples, folder);
    await serve(programs.prometheus, folder, work);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** A backfilled series has no staleness marker, so queries return its last sample for five more minutes. */
function backfill(promtool: string, samples: Sample[], folder: string): void {
  const lines = [...samples]
    .sort((first, second) => first.time - second.time)
    .map(({ metric, labels, time, value }) => {
      const pairs = Object.entries(labels).map(([name, text]) => `${name}="${text}"`);
      return `${metric}{${pairs.join(",")}} ${value} ${time}\n`;
    });
  writeFileSync(join(folder, "history"), `${lines.join("")}# EOF\n`);

  const words = "tsdb create-blocks-from --max-block-duration=1000h openmetrics history data";
  execFileSync(promtool, words.split(" "), { cwd: folder, stdio: "pipe" });
}

async function serve(prometheus: string, folder: string, work: (query: Query) => Promise<void>): Promise<void> {
  const address = `127.0.0.1:${await freePort()}`;
  writeFileSync(join(folder, "config"), "{}\n");

  const flags = ["--config.file=config", "--storage.tsdb.path=data", "--storage.tsdb.retention.time=100y"];
  const server = spawn(prometheus, [...flags, "--log.level=error", `--web.listen-address=${address}`], {
    cwd: folder,
    stdio: ["ignore", "ignore", "inherit"],
  });
  await once(server, "spawn");
  const ended = once(server, "exit");

  try {
    const deadline = Date.now() + START_TIMEOUT_MILLISECONDS;
    while (!(await isReady(address))) {
      if (server.exitCode !== null || Date.now() > deadline) {
        throw new Error("Prometheus hasn't started");
      }
      await sleep(100);
    }
    await work((expression, to, from) => ask(address, expression, to, from));
  } finally {
    server.kill("SIGKILL");
    await ended;
  }
}

async function freePort(): Promise<number> {
  const listener = createServer().listen(0, "127.0.0.1");
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;

  await once(listener.close(), "close");
  return port;
}

function isReady(address: string): Promise<boolean> {
  return fetch(`http://${address}/-/ready`).then(
    (response) => response.ok,
    () => false,
  );
}

async function ask(address: string, query: string, to: number, from?: number): Promise<Series[]> {
  const path = from === undefined ? "query" : "query_range";
  const times: Labels =
    from === undefined ? { time: `${to}` } : { start: `${from}`, end: `${to}`, step: `${STEP_SECONDS}` };
  const body = new URLSearchParams({ query, ...times });

  const response = await fetch(`http://${address}/api/v1/${path}`, { method: "POST", body });
  const answer = (await response.json()) as Answer;
  if (!answer.data) {
    throw new Error(`${query}: ${answer.error}`);
  }

  return answer.data.result.map(({ metric, value, values }) => ({
    labels: metric,
    points: (values ?? (value ? [value] : [])).map(([time, text]) => [time, Number(text)]),
  }));
}
