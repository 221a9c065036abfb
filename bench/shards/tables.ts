/** The tables of the figure `shards`. */
import { spread } from "../../testkit/statistics.ts";
import { formatMarkdownTable, formatNumber, formatSpread } from "../markdown.ts";
import type { Values } from "../turns.ts";
import { parts } from "./layout.ts";

/** Rounds with so many shards, and those of the swarm without links that took turns with them. */
export interface Comparison {
  readonly count: number;
  readonly linked: readonly Values[];
  readonly unlinked: readonly Values[];
}

const targetRatio = 1.25;
/** Chains whose blocks per second differ by a larger factor do not do the same work for a document. */
const likeBlocksFactor = 1.2;

/** Compares one run's rounds. `rate`: documents a second for each shard. CPU times are ms a second. */
export function costOfLinks(linked: Values, unlinked: Values, count: number, rate: number) {
  const hubAndRelayers = linked["hub"]! + linked["relayers"]!;
  const perLink = rate * Math.max(hubAndRelayers, linked["all"]! - unlinked["all"]!);
  const blocks = [linked["blocks"]!, unlinked["blocks"]!];
  return {
    ratio: linked["all"]! / unlinked["all"]!,
    fixed: perLink * count,
    hubAndRelayers: hubAndRelayers * rate * count,
    targetRate: perLink / ((targetRatio - 1) * unlinked["all"]!),
    blocksFactor: Math.max(...blocks) / Math.min(...blocks),
  };
}

const spreadOf = (rounds: readonly Values[], name: string, factor = 1) =>
  formatSpread(spread(rounds.map((values) => factor * values[name]!)));
const medianOf = (rounds: readonly Values[], name: string) =>
  formatNumber(spread(rounds.map((values) => values[name]!)).median);

/** The row without links has the rounds of all comparisons. A ratio compares neighbouring rounds. */
export function formatComparisons(comparisons: readonly Comparison[], rate: number): string {
  const linkedRows = comparisons.map(({ count, linked, unlinked }) => ({
    title: count === 1 ? "1 shard" : `${count} shards`,
    count,
    rounds: linked,
    costs: linked.map((values, run) => costOfLinks(values, unlinked[run]!, count, rate)),
  }));
  const rounds = comparisons.flatMap(({ unlinked }) => unlinked);
  const rows = [{ title: "without links", count: 1, rounds, costs: [] }, ...linkedRows];
  const perDocument = formatMarkdownTable([
    ["CPU ms per document", "in all", "paying chains' validators", "hub's validators", "relayers", "gateway", "ratio"],
    ...rows.map(({ title, rounds, costs }) => [
      title,
      ...["all", ...parts].map((name) => spreadOf(rounds, name)),
      costs.length > 0 ? spreadOf(costs, "ratio") : "",
    ]),
  ]);
  const perSecond = formatMarkdownTable([
    [
      "CPU ms per second",
      "in all",
      "gateway",
      "hub and relayers",
      "links' fixed cost",
      `rate for ${targetRatio} (arithmetic)`,
    ],
    ...rows.map(({ title, count, rounds, costs }) => [
      title,
      spreadOf(rounds, "cpu"),
      spreadOf(rounds, "gateway", count * rate),
      ...["hubAndRelayers", "fixed", "targetRate"].map((name) => (costs.length > 0 ? spreadOf(costs, name) : "")),
    ]),
  ]);
  const work = formatMarkdownTable([
    ["medians", "documents/s", "p50, ms", "a paying chain's blocks/s", "hub's blocks/s", "hub's batches/s"],
    ...rows.map(({ title, rounds }) => [
      title,
      ...["rate", "p50", "blocks", "hubBlocks", "hubBatches"].map((name) => medianOf(rounds, name)),
    ]),
  ]);
  const notes =
    `Cells are min / median / max. The target is a ratio of at most ${targetRatio}. The gateway follows all chains, ` +
    "and takes all their documents. The links' fixed cost is all that exceeds as many swarms without links, " +
    "and at least that of hub and relayers. " +
    `The rate for ${targetRatio}, in documents a second for each shard, is arithmetic, not a measurement: it ` +
    "holds that cost and the CPU time per document constant. The latter falls as blocks fill, so confirm it with --rate.";
  const unlike = linkedRows.filter(({ costs }) => costs.some(({ blocksFactor }) => blocksFactor > likeBlocksFactor));
  return [perDocument, perSecond, work, notes, ...unlike.map(({ title }) => warnOfBatching(title))].join("\n\n");
}

const warnOfBatching = (title: string) =>
  `Do not trust the ratio of ${title}: in some run, the two sides made different numbers of blocks a second. ` +
  "A chain that lacks CPU time makes fewer and fuller blocks, which are cheaper per document.";
