/** Parses the command line. */
import { parseArgs } from "node:util";
import { type DocumentsOptions, parseDocumentsOptions } from "./documents/options.ts";
import { buildFigureNames, figureNames } from "./figures/figure.ts";

/** A chain that has run for so long at `rate` payments per second. */
export interface Age {
  readonly seconds: number;
  readonly rate: number;
}

export interface BenchOptions extends DocumentsOptions {
  /** Present to compare a new chain with an aged one, instead of measuring the figures. */
  readonly age: Age | undefined;
  readonly figures: readonly string[];
  readonly runs: number;
  readonly warmupMs: number;
  readonly measureMs: number;
  /** Duration of the measurement of the resource figures. */
  readonly soakMs: number;
  /** `cometbft`, `postgresql`, both with a comma, or a commit of this repository. */
  readonly peer: string | undefined;
  readonly json: string | undefined;
  readonly write: string | undefined;
  readonly directory: string;
  readonly portBase: number;
  readonly profile: string | undefined;
}

export type ParsedOptions =
  | { readonly kind: "run"; readonly options: BenchOptions }
  | { readonly kind: "help" }
  | { readonly kind: "wrong"; readonly reason: string };

export const usage = `npm run bench -- [options]

  --figure NAME,…   which figures (default: all; with --peer cometbft files,singles,latency,alone,leader-kill;
                    with --peer COMMIT alone,cpu). The names:
                    ${figureNames.join(", ")}
  --peer cometbft   builds it (needs Go) and measures it in turns with this project, doing the same work
  --peer postgresql the same for a ledger with a synchronous standby (needs Debian); cometbft,postgresql for both
  --peer COMMIT     installs that commit of this repository and measures it in turns with the working tree:
                    what a change costs, in latency of one payment alone and in CPU per payment
  --age TIME        compares a new chain with one that has the executed keys of this time, such as 30m, 6h or 1d,
                    at most 5d: rate, restart, join and memory (defaults: 3 runs of 5 s after 2 s)
  --rate N          payments per second of that time (default 1000); memory is measured at this rate
  --window N        messages in flight in files and singles, instead of each system's best number
  --runs N          runs of each, every one on a fresh chain (default 3; with --peer COMMIT 10, fewer than 8 cannot separate a
                    small difference from noise)
  --seconds S       measured time of a load (default 10; with --peer COMMIT 6)
  --warmup S        before it, not counted (default 8; with --peer COMMIT 4)
  --soak MINUTES    measured time of the resource figures (default 0.5; 10 shows whether memory stays flat)
  --json FILE       writes everything that was measured
  --write FILE      puts the table into this Markdown file, between its two "bench" comments
  --directory DIR   where the validators keep their data (default .bench): a disk, not memory
  --port-base N     first of the ports used (default 19600)
  --profile DIR     every validator leaves a CPU profile there when it ends; it costs some of what is measured
  --help

npm run bench -- --figure documents [options]

  What a bank gets: from its pacs.008 to the final pacs.002 and the delivery, with mTLS. Each swarm starts once
  (defaults: 3 runs of 5 s after 20 s). --peer takes a commit.

  --scenario NAME,… post, grpc, production, replica (the default: these four), production-grpc
  --window N        documents in flight for this build, instead of each scenario's number
  --sweep FILE      plots latency against load as SVG instead (default: post and grpc, 3 s a step)
  --profile DIR     CPU profiles of a gateway, a validator and an archiver in the last run

npm run bench -- --figure exports [options]

  A swarm settles documents (defaults: 3 runs of 10 s, after 20 s), and then an exporter writes them all to an empty
  PostgreSQL database, once for each run. Needs Debian. --profile DIR profiles the exporter.

npm run bench -- --figure netting [options]

  Proving and verifying cycles of 16 and 256 payments, in turns (default: 3 runs). Needs Go.

npm run bench -- --figure scale [options]

  Cost and latency of a block from 4 to 150 simulated members under worldwide delays, with aggregators and all-to-all
  (default: 3 runs of some minutes each). --write FILE also puts the plots beside that file.

npm run bench -- --figure second-keys [options]

  Files and bundles at saturation, signed with Ed25519 alone and also with ML-DSA-65, in turns
  (defaults: 8 runs of 6 s for each, after 20 s).

npm run bench -- --figure sites [options]

  Four sites against one site with four seats, with 400 documents in flight (--window N) and at 20 a second
  (defaults: 3 runs of 20 s for each, after 40 s).

npm run bench -- --figure seals [options]

  CPU time of four validators with and without post-quantum seals, and the size of a seal
  (defaults: 3 runs of 60 s, after 40 s).

npm run bench -- --figure screening [options]

  A swarm whose banks screen every payment against one without a hook, with 1,000 documents in flight (--window N)
  and at 100 a second (defaults: 3 runs of 15 s for each, after 20 s). --profile DIR profiles the last run of each.

npm run bench -- --figure instant [options]

  Payments that the creditor's bank decides against one-step payments, at 100 a second and with 1,200 in flight
  (--window N; defaults: 3 runs of 8 s for each, after 20 s). --profile DIR profiles the last run of each.`;

/** Settings that apply unless options change them. */
interface Defaults {
  readonly figures: readonly string[];
  readonly runs: number;
  readonly seconds: number;
  readonly warmup: number;
}

const withoutPeer: Defaults = { figures: figureNames, runs: 3, seconds: 10, warmup: 8 };
const withOtherSystems: Defaults = { ...withoutPeer, figures: ["files", "singles", "latency", "alone", "leader-kill"] };
/** Many short runs, because the ratio of each pair counts; all together take 15 minutes. */
const withCommit: Defaults = { figures: ["alone", "cpu"], runs: 10, seconds: 6, warmup: 4 };

interface StandaloneFigure extends Partial<Omit<Defaults, "figures">> {
  readonly excludes: readonly ("peer" | "write" | "profile")[];
}

/** Figures that are measured by themselves, with their departures from the defaults of `documents`. */
const standaloneFigures = new Map<string, StandaloneFigure>([
  ["documents", { excludes: [] }],
  ["exports", { seconds: 10, excludes: ["peer", "write"] }],
  ["instant", { seconds: 8, excludes: ["peer", "write"] }],
  ["netting", { excludes: ["peer", "write", "profile"] }],
  ["scale", { excludes: ["peer", "profile"] }],
  ["screening", { seconds: 15, excludes: ["peer", "write"] }],
  ["seals", { seconds: 60, warmup: 40, excludes: ["peer", "write"] }],
  ["second-keys", { runs: 8, seconds: 6, excludes: ["peer", "write"] }],
  ["sites", { seconds: 20, warmup: 40, excludes: ["peer", "write", "profile"] }],
]);

const withAge: Defaults = { figures: [], runs: 3, seconds: 5, warmup: 2 };
const unitSeconds: Readonly<Record<string, number>> = { m: 60, h: 3_600, d: 86_400 };

/** Returns the systems that `--peer` lists; undefined if it names a commit. */
export function otherSystemsIn(peer: string | undefined) {
  const names = peer?.split(",");
  return names?.every((name) => name === "cometbft" || name === "postgresql") ? names : undefined;
}

/** Returns the age, or why it is wrong. */
function parseAge({
  age,
  rate,
  peer,
  figure,
  write,
  profile,
}: ReturnType<typeof readArguments>): Age | string | undefined {
  if (age === undefined) return rate === undefined ? undefined : "--rate needs --age";
  if ((peer ?? figure ?? write ?? profile) !== undefined)
    return "--age excludes --peer, --figure, --write and --profile";
  const seconds = Number(age.slice(0, -1)) * (unitSeconds[age.slice(-1)] ?? 0);
  if (!(seconds > 0 && seconds <= 5 * 86_400)) return "--age is a time such as 30m, 6h or 1d, at most 5d";
  const perSecond = Number(rate ?? 1_000);
  return perSecond >= 1 && perSecond <= 20_000 ? { seconds, rate: perSecond } : "--rate is from 1 to 20000";
}

export function parseOptions(args: readonly string[]): ParsedOptions {
  let values: ReturnType<typeof readArguments>;
  try {
    values = readArguments(args);
  } catch (error) {
    return { kind: "wrong", reason: error instanceof Error ? error.message : String(error) };
  }
  if (values.help) return { kind: "help" };
  const { peer } = values;
  const age = parseAge(values);
  if (typeof age === "string") return { kind: "wrong", reason: age };
  const documents = parseDocumentsOptions(values);
  if (typeof documents === "string") return { kind: "wrong", reason: documents };
  const standalone = standaloneFigures.get(values.figure ?? "");
  const excluded = standalone?.excludes.find((option) => values[option] !== undefined);
  if (excluded) return { kind: "wrong", reason: `--figure ${values.figure} excludes --${excluded}` };
  const withDocuments = { figures: ["documents"], runs: 3, seconds: documents.sweep === undefined ? 5 : 3, warmup: 20 };
  const own = standalone && { ...withDocuments, ...standalone };
  const alone = age ? withAge : withoutPeer;
  const defaults = own || (peer === undefined ? alone : otherSystemsIn(peer) ? withOtherSystems : withCommit);
  const figures = values.figure?.split(",").map((name) => name.trim()) ?? defaults.figures;
  const possible: readonly string[] = defaults === withCommit ? buildFigureNames : figureNames;
  const unknown = figures.find((name) => !possible.includes(name));
  if (!own && unknown !== undefined)
    return { kind: "wrong", reason: `no figure ${unknown}: there are ${possible.join(", ")}` };
  const runs = Number(values.runs ?? defaults.runs);
  const seconds = Number(values.seconds ?? defaults.seconds);
  const warmup = Number(values.warmup ?? defaults.warmup);
  const soak = Number(values.soak);
  const portBase = Number(values["port-base"]);
  if (!Number.isInteger(runs) || runs < 1) return { kind: "wrong", reason: "--runs is a whole number from 1 on" };
  if (!(seconds > 0) || !(warmup >= 0) || !(soak > 0))
    return { kind: "wrong", reason: "--seconds, --warmup and --soak are positive numbers" };
  if (!Number.isInteger(portBase)) return { kind: "wrong", reason: "--port-base is a port" };
  const { json, write, directory, profile } = values;
  const times = { warmupMs: warmup * 1000, measureMs: seconds * 1000, soakMs: soak * 60_000 };
  return {
    kind: "run",
    options: { ...documents, age, figures, runs, ...times, peer, json, write, directory, portBase, profile },
  };
}

function readArguments(args: readonly string[]) {
  return parseArgs({
    args: [...args],
    options: {
      figure: { type: "string" },
      scenario: { type: "string" },
      window: { type: "string" },
      sweep: { type: "string" },
      age: { type: "string" },
      rate: { type: "string" },
      peer: { type: "string" },
      runs: { type: "string" },
      seconds: { type: "string" },
      warmup: { type: "string" },
      soak: { type: "string", default: "0.5" },
      json: { type: "string" },
      write: { type: "string" },
      directory: { type: "string", default: ".bench" },
      "port-base": { type: "string", default: "19600" },
      profile: { type: "string" },
      help: { type: "boolean", default: false },
    },
  }).values;
}
