/** Parses the command line. */
import { parseArgs } from "node:util";
import { maxLinks } from "../protocol/ledger/state/links/state.ts";
import { bounds } from "../testkit/bound-table.ts";
import { loadNames, programs, scenarioNames } from "./names.ts";
import { type FigureName, type Options, schema } from "./options.ts";

export const usage = `npm run bench -- [--figure NAME] [options]
npm run bench -- --bounds [NAME…] [--again] [--long] [--max-minutes N] [--json FILE] [--directory DIR]

--bounds
  Lists each bound on a duration or a rate as met, missed or not run. It takes the measurements that npm run verify has
  kept for these sources, and runs the scenarios that have none. Without any, that takes hours.
  NAME…             only the bounds whose names begin so, such as faults or payments/late-reader
  --again           also run the scenarios that have been measured
  --long            with the scenarios' nightly sizes
  --max-minutes N   the time that one file may take, as in npm run verify

documents (the default)
  What a bank gets: from its pacs.008 to the final pacs.002 and the delivery. 3 runs of 5 s after 20 s.
  --scenario NAME,… ${scenarioNames.join(", ")}
                    (default: post,grpc)
  --window N        documents in flight, instead of each saturating scenario's number
  --rate N          offers so many documents a second instead
  --peer COMMIT     installs that commit, and gives its swarm the same loads, in turns with this one
  --peer-connections N
                    each bank posts to the peer over so many connections of HTTP/1.1, if that suits it better
  --sweep FILE      plots latency against load as SVG instead
  --write FILE      puts the table into this Markdown file, between its two "bench" comments

cost
  Counts of work for each payment and block, compared with bench/cost/record.json. One run of fixed loads.
  --load NAME,…     ${loadNames.join(", ")} (default: all)
  --record          writes the counts to that file
  --sites PROGRAM   lists where the counts come from instead: ${programs.join(", ")}
  --profile DIR     lists where CPU time goes instead, and leaves a profile of each program and load there

start
  The time until \`npm start\` is ready, from its second start on. 3 runs.
  --peer COMMIT     as above

singles, files, alone
  The ledger without gateways: saturated with single payments or with files of 1,000, or one payment at a time.
  3 runs of 10 s after 20 s.
  --window N        messages in flight, instead of each ledger's best number
  --peer NAME,…     also cometbft (needs Go) or postgresql (needs Debian), in turns

wan
  The ledger in four regions, and with a member that misbehaves. 3 runs of 10 s after 8 s.
  --honest          leaves out the members that misbehave

roles
  A bank in the primary of three regions, against the same regions without roles. 3 runs of 10 s after 8 s.

age
  A new chain against an old one: rate, restart, join and memory. 3 runs of 5 s after 2 s.
  --age TIME        such as 30m, 6h or 1d, at most 5d (default 1h)
  --rate N          payments a second during that time (default 1000)
  --soak MINUTES    how long memory is measured (default 0.5)

join
  The time that a new validator needs to copy an old chain, without delay and with round trips of 100 ms. 3 runs.
  --age TIME        as above
  --rate N          as above

scale
  Cost and latency of a block with 4 to 150 simulated members. 3 runs of some minutes.
  --write FILE      as above, and puts the plots beside that file

operator
  One operator with many simulated swarms. 3 runs, each with 60 s at rest.
  --swarms N        default 300

hub
  A hub whose shards all pay every bank, as ledgers on a virtual clock. 3 runs of 4 s after 8 s.
  --shards N        with five banks each, 2 to ${maxLinks} (default 200)

shards
  CPU time per document with real shards, in turns with a swarm without links. 3 runs of 10 s after 15 s.
  --counts N,…      numbers of shards, each at most 8 (default 1,2,4)
  --rate N          documents a second for each shard (default 100)
  --seats N         of every chain (default 1, which fits two cores); from 4 on, the fault model is Byzantine

statements
  The bytes and time of a statement for a bank with 1 % of a day's payments, and the CPU time of archiving that day.
  3 runs, each with a new archiver.
  --payments N      default 500000
  --banks N         default 50
  --rounds N        in which the day is archived (default 96; an archiver's default interval gives 1440)
  --peer COMMIT     as above

groups
  The CPU time of following a chain of 100 banks, for a gateway of one of ten groups and for one that serves all, and
  that of a validator for ten such gateways. Four validators' RPC servers stream made-up blocks over TLS. 3 runs.

All figures
  --runs N          each on a new chain, except in documents, start, age, join, hub, shards, statements and groups
  --seconds S       measured time
  --warmup S        time before it
  --json FILE       writes everything that was measured
  --directory DIR   for the data (default .bench): a disk, not memory
  --profile DIR     every pod leaves a CPU profile there (not in start, age, join, scale, operator and hub)
  --help`;

type OptionName = keyof typeof schema.shape;

interface Settings {
  readonly seconds: number;
  readonly warmup: number;
  /** The options that it takes besides the common ones. */
  readonly takes: readonly OptionName[];
}

const common: readonly OptionName[] = ["figure", "runs", "seconds", "warmup", "json", "directory"];

const saturation: Settings = { seconds: 10, warmup: 20, takes: ["window", "peer", "profile"] };

const settings: Readonly<Record<FigureName, Settings>> = {
  documents: {
    seconds: 5,
    warmup: 20,
    takes: ["scenario", "window", "rate", "peer", "peer-connections", "sweep", "write", "profile"],
  },
  bounds: { seconds: 0, warmup: 0, takes: ["again", "long", "max-minutes"] },
  cost: { seconds: 0, warmup: 0, takes: ["load", "record", "sites", "profile"] },
  start: { seconds: 0, warmup: 0, takes: ["peer"] },
  singles: saturation,
  files: saturation,
  alone: { seconds: 10, warmup: 20, takes: ["peer", "profile"] },
  wan: { seconds: 10, warmup: 8, takes: ["honest", "profile"] },
  roles: { seconds: 10, warmup: 8, takes: ["profile"] },
  age: { seconds: 5, warmup: 2, takes: ["age", "rate", "soak"] },
  join: { seconds: 0, warmup: 0, takes: ["age", "rate"] },
  scale: { seconds: 0, warmup: 0, takes: ["write"] },
  operator: { seconds: 60, warmup: 0, takes: ["swarms"] },
  hub: { seconds: 4, warmup: 8, takes: ["shards"] },
  shards: { seconds: 10, warmup: 15, takes: ["counts", "rate", "seats", "profile"] },
  groups: { seconds: 3, warmup: 3, takes: [] },
  statements: { seconds: 0, warmup: 0, takes: ["payments", "banks", "rounds", "peer", "profile"] },
};

export type ParsedOptions =
  | { readonly kind: "run"; readonly options: Options }
  | { readonly kind: "help" }
  | { readonly kind: "wrong"; readonly reason: string };

const wrong = (reason: string): ParsedOptions => ({ kind: "wrong", reason });

export function parseOptions(args: readonly string[]): ParsedOptions {
  let read: ReturnType<typeof readArguments>;
  try {
    read = readArguments(args);
  } catch (error) {
    return wrong(error instanceof Error ? error.message : String(error));
  }
  const { bounds: isBounds, ...values } = read.values;
  if (values.help) return { kind: "help" };
  if (isBounds && "figure" in values) return wrong("--bounds excludes --figure");
  const parsed = schema.safeParse(isBounds ? { ...values, figure: "bounds" } : values);
  if (!parsed.success)
    return wrong(parsed.error.issues.map(({ path, message }) => `--${String(path[0])}: ${message}`).join("\n"));
  const own = settings[parsed.data.figure];
  const { seconds = own.seconds, warmup = own.warmup, ...options } = parsed.data;
  const taken: readonly string[] = [...common, ...own.takes];
  const foreign = Object.keys(values).find((name) => !taken.includes(name));
  if (foreign) return wrong(`--figure ${options.figure} takes no --${foreign}`);
  if (options.sweep && (options.peer || options.write || options.rate))
    return wrong("--sweep excludes --peer, --write and --rate");
  if (options.record && ["load", "sites", "profile"].some((name) => name in values))
    return wrong("--record excludes --load, --sites and --profile");
  if (options.sites && options.profile) return wrong("--sites excludes --profile");
  const prefixes = read.positionals;
  const names = Object.keys(bounds);
  const unknown = prefixes.find((prefix) => !names.some((name) => name.startsWith(prefix)));
  if (unknown !== undefined) return wrong(`no bound's name begins with "${unknown}". They are:\n${names.join("\n")}`);
  const boundNames = names.filter(
    (name) => prefixes.length === 0 || prefixes.some((prefix) => name.startsWith(prefix)),
  );
  return { kind: "run", options: { ...options, boundNames, warmupMs: 1000 * warmup, measureMs: 1000 * seconds } };
}

function readArguments(args: readonly string[]) {
  const texts = Object.fromEntries(Object.keys(schema.shape).map((name) => [name, { type: "string" } as const]));
  const flag = { type: "boolean" } as const;
  const options = { ...texts, bounds: flag, again: flag, long: flag, honest: flag, record: flag, help: flag };
  return parseArgs({ args: [...args], options, allowPositionals: args.includes("--bounds") });
}
