// Checks that no tile is green without current data, and that no panel mixes up clusters.
// The arguments are the folder of the dashboards, and the programs `prometheus` and `promtool`.

import { type Dashboard, dashboards, type Line, open, type Panel, type Tile, tiles } from "./grafana.ts";
import { AFFECTED, type Cluster, CLUSTERS, ofTheGraphs, ofTheOperator, selected } from "./history.ts";
import { type Query, withPrometheus } from "./prometheus.ts";
import { HEALTHY, OF_THE_OPERATOR, type Situation, SITUATIONS } from "./situations.ts";

/** Returns what is wrong with a panel. */
type Judge = (name: string, panel: Panel, lines: Line[]) => string[];

/** Each situation has a day of its own in the history. */
const day = (index: number): number => 1_700_000_000 + index * 86_400;

/** A tile's look, in the words of the situations. A word only counts on a tile that isn't green. */
function look({ text, colour }: Tile): string {
  return colour !== "green" && /^[a-z]+$/.test(text) ? text : colour;
}

function isOf({ namespace, name }: Cluster, legend: string): boolean {
  return new RegExp(`\\b${namespace}/${name}\\b`).test(legend);
}

function judgeTiles(situation: Situation): Judge {
  return (name, panel, lines) => {
    const shown = tiles(panel, lines);
    const expect = (whose: string, found: Tile[], wanted = HEALTHY[name]): string[] => {
      const described = found.map((tile) => `${tile.colour} "${tile.text}"`).join(" and ") || "no tile";
      return found.map(look).join() === wanted ? [] : [`${whose} has ${described}, expected ${wanted}`];
    };

    if (!(name in HEALTHY)) {
      return ["add the panel to situations.ts"];
    }
    if (situation.isEmpty || OF_THE_OPERATOR.includes(name)) {
      return expect("the panel", shown, situation.affected?.[name]);
    }
    return CLUSTERS.flatMap((cluster) => {
      const own = shown.filter((tile) => isOf(cluster, tile.title));
      const looks = cluster === AFFECTED ? situation.affected : situation.others;
      return expect(`${cluster.namespace}/${cluster.name}`, own, looks?.[name]);
    });
  };
}

/** A sum over clusters loses the labels that a legend needs to name each of them. */
const judgeGraph: Judge = (_, panel, lines) => {
  if (panel.targets.every((target) => selected(target.expr).length === 0)) {
    return [];
  }

  const legends = lines.map((line) => line.legend);
  const repeated = legends.find((legend, index) => legends.indexOf(legend) !== index);
  if (repeated !== undefined) {
    return [`several lines have the legend "${repeated}"`];
  }

  const counts = CLUSTERS.map((cluster) => legends.filter((legend) => isOf(cluster, legend)).length);
  const isEven = counts.every((count) => count > 0 && count * CLUSTERS.length === legends.length);
  return isEven ? [] : [`the legends don't name each cluster: ${legends.join(", ")}`];
};

async function problems(
  boards: Dashboard[],
  query: Query,
  now: number,
  ofTiles: boolean,
  judge: Judge,
): Promise<string[]> {
  const found: string[] = [];
  for (const board of boards) {
    const linesOf = await open(board, query, now);
    for (const panel of board.panels.filter(({ type }) => (type === "stat") === ofTiles)) {
      const name = `${board.file}: ${panel.title}`;
      found.push(...judge(name, panel, await linesOf(panel)).map((problem) => `${name}: ${problem}`));
    }
  }
  return found;
}

function report(name: string, found: string[]): void {
  if (found.length === 0) {
    console.log(`ok      ${name}`);
    return;
  }
  console.error([`FAILED  ${name}`, ...found].join("\n          "));
  process.exitCode = 1;
}

async function main([folder, prometheus, promtool]: string[]): Promise<void> {
  if (!folder || !prometheus || !promtool) {
    throw new Error("the arguments are DASHBOARDS PROMETHEUS PROMTOOL");
  }

  const boards = dashboards(folder);
  const panels = boards.flatMap((board) => board.panels.map((panel) => `${board.file}: ${panel.title}`));
  report(
    "every expected panel exists",
    Object.keys(HEALTHY).filter((name) => !panels.includes(name)),
  );

  const ofTiles = SITUATIONS.flatMap(({ periods }, index) =>
    periods.flatMap((period) => ofTheOperator(period, day(index))),
  );
  const lastDay = day(SITUATIONS.length);
  await withPrometheus({ prometheus, promtool }, [...ofTiles, ...ofTheGraphs(boards, lastDay)], async (query) => {
    for (const [index, situation] of SITUATIONS.entries()) {
      report(situation.name, await problems(boards, query, day(index), true, judgeTiles(situation)));
    }
    report(
      "each line of a graph belongs to one cluster, and names it",
      await problems(boards, query, lastDay, false, judgeGraph),
    );
  });
}

main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
