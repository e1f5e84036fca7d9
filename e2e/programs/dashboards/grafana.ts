// Opens a dashboard as Grafana does: it fills in the variables, sends the queries, and lets Grafana's own library
// compute the text and colour of each tile.

import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import type * as Grafana from "@grafana/data";
import type { FieldConfigSource, ReduceDataOptions } from "@grafana/data";
import type { Labels, Query, Series } from "./prometheus.ts";

// The library's ES modules only load through a bundler.
const grafana: typeof Grafana = createRequire(import.meta.url)("@grafana/data");
const { createDataFrame, createTheme, FieldType, formattedValueToString, getFieldDisplayValues, ThresholdsMode } = grafana;

export type Target = { expr: string; legendFormat: string; instant?: boolean };
export type Panel = {
  type: string;
  title: string;
  targets: Target[];
  fieldConfig: FieldConfigSource;
  options: { reduceOptions?: ReduceDataOptions };
};
type Variable = { name: string; query: string | { query: string } };
export type Dashboard = { file: string; time: { from: string }; templating: { list: Variable[] }; panels: Panel[] };

export type Line = Series & { legend: string };
export type Tile = { title: string; text: string; colour: string };

// The library asks the browser for its language. Node.js has `navigator` from version 21 on.
if (!("navigator" in globalThis)) {
  Object.assign(globalThis, { navigator: { languages: ["en-GB"] } });
}

const THEME = createTheme();
const COLOURS = ["green", "orange", "red", "blue"];

/** What Grafana gives a panel that has no thresholds of its own. */
const DEFAULT_THRESHOLDS = {
  mode: ThresholdsMode.Absolute,
  steps: [
    { color: "green", value: -Infinity },
    { color: "red", value: 80 },
  ],
};

export function dashboards(folder: string): Dashboard[] {
  return readdirSync(folder).map((file) => ({
    ...JSON.parse(readFileSync(join(folder, file), "utf8")),
    file: file.replace(".json", ""),
  }));
}

/** Opens the dashboard at the time `now`, with its own time range and with "All" in each variable. */
export async function open(board: Dashboard, query: Query, now: number): Promise<(panel: Panel) => Promise<Line[]>> {
  const range = Number(captures(/^now-(\d+)h$/, board.time.from)[0]) * 3600;
  const values: Labels = { __range: `${range}s` };
  const filled = (text: string): string => text.replace(/\$(\w+)/g, (whole, name: string) => values[name] ?? whole);

  for (const variable of board.templating.list) {
    if (typeof variable.query === "string") {
      continue;
    }
    const [selector = "", label = ""] = captures(/^label_values\((.+), (\w+)\)$/, variable.query.query);
    const found = await query(`group by (${label}) (last_over_time(${filled(selector)}[${range}s]))`, now);
    values[variable.name] = `(${found.map((series) => series.labels[label]).join("|")})`;
  }

  const lines = async (target: Target): Promise<Line[]> => {
    const found = await query(filled(target.expr), now, target.instant ? undefined : now - range);
    return found.map((series) => ({
      ...series,
      legend: target.legendFormat.replace(/{{(\w+)}}/g, (_, label: string) => series.labels[label] ?? ""),
    }));
  };
  return async (panel) => (await Promise.all(panel.targets.map(lines))).flat();
}

/** The tiles of a stat panel. Without lines there is one, whose title is empty. */
export function tiles(panel: Panel, lines: Line[]): Tile[] {
  const defaults = { thresholds: DEFAULT_THRESHOLDS, ...panel.fieldConfig.defaults };
  const data = lines.map(({ legend, labels, points }) => {
    const config = { ...defaults, displayNameFromDS: legend };
    return createDataFrame({
      fields: [
        { name: "Time", type: FieldType.time, values: points.map(([time]) => time * 1000) },
        { name: "Value", type: FieldType.number, values: points.map(([, value]) => value), labels, config },
      ],
    });
  });

  const shown = getFieldDisplayValues({
    data,
    fieldConfig: { defaults, overrides: [] },
    reduceOptions: panel.options.reduceOptions ?? { calcs: [] },
    replaceVariables: (text) => text,
    theme: THEME,
  });
  return shown.map(({ display }) => ({
    title: display.title ?? "",
    text: formattedValueToString(display),
    colour: COLOURS.find((name) => THEME.visualization.getColorByName(name) === display.color) ?? `${display.color}`,
  }));
}

function captures(pattern: RegExp, text: string): string[] {
  const match = pattern.exec(text);
  if (!match) {
    throw new Error(`${text} doesn't match ${pattern}`);
  }
  return match.slice(1);
}
