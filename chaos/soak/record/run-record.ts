/** What a run has done and seen, over all its stretches. A stretch lasts from a start of the runner to its end. */
import { type FaultRecord, type Finding, type Metric, type Plan, type Summary, totalOf } from "../verdict/summary.ts";
import type { Database } from "./database.ts";

/** What a later stretch needs to know. */
interface Notes {
  plan: Plan;
  /** Whether it runs on this machine or in a cluster, in words. */
  place: string;
  chainId: string;
  /** The first port of a devnet whose setup is complete. */
  portBase: number;
  /** The values of `spec.image` between which rollouts alternate, and the programs from which a devnet's were built. */
  releases: { readonly images: readonly (string | null)[]; readonly builtFrom?: string };
  /** `spec.image` before the newest rollout. */
  formerImage: string | null;
  /** By BIC. `time`: ms since the Unix epoch. `seed`: the new key, until gateways have it. */
  rotations: Readonly<Record<string, { readonly time: number; readonly seed?: string }>>;
  longestStallMs: number;
  audit: NonNullable<Summary["audit"]>;
}

export interface Sample {
  readonly metric: Metric;
  readonly program: string;
  readonly name: string;
  /** Tells the processes of one pod apart. */
  readonly life: string;
  readonly value: number;
}

/** One fault in the product can make every later answer wrong. */
const maxFindingsOfCheck = 50;
const maxFindingLength = 3_000;

export class RunRecord {
  readonly #database: Database;
  readonly #onEvent: (line: string) => void;
  #stretch: { readonly id: number; readonly beforeMs: number; readonly began: number } | undefined;

  /** `onEvent` gets a line for each fault and finding. */
  constructor(database: Database, onEvent: (line: string) => void) {
    this.#database = database;
    this.#onEvent = onEvent;
    database.define(`
      create table if not exists notes (key primary key, json);
      create table if not exists stretches (ms);
      create table if not exists samples (metric, program, name, life, at, value);
      create table if not exists faults (kind, began, ended, outcome, detail);
      create table if not exists operations (kind primary key, count);
      create table if not exists findings ("check", at, text, unique ("check", text))`);
  }

  get<Key extends keyof Notes>(key: Key): Notes[Key] | undefined {
    const [row] = this.#database.all<{ json: string }>("select json from notes where key = ?", key);
    return row && JSON.parse(row.json);
  }

  set<Key extends keyof Notes>(key: Key, value: Notes[Key]): void {
    this.#database.durably(() => this.#database.run("replace into notes values (?, ?)", key, JSON.stringify(value)));
  }

  stretches(): number[] {
    return this.#database.all<{ ms: number }>("select ms from stretches order by rowid").map(({ ms }) => ms);
  }

  /** Starts the run's clock. A stretch counts up to its last `addSamples`. */
  beginStretch(): void {
    const beforeMs = totalOf(this.stretches());
    this.#stretch = { id: this.#database.run("insert into stretches values (0)"), beforeMs, began: performance.now() };
  }

  /** Milliseconds of all stretches. */
  now(): number {
    const stretch = this.#stretch;
    return stretch ? stretch.beforeMs + Math.round(performance.now() - stretch.began) : totalOf(this.stretches());
  }

  addSamples(samples: readonly Sample[]): void {
    const [at, { id, beforeMs }] = [this.now(), this.#stretch!];
    this.#database.atomically(() => {
      for (const { metric, program, name, life, value } of samples)
        this.#database.run("insert into samples values (?, ?, ?, ?, ?, ?)", metric, program, name, life, at, value);
      this.#database.run("update stretches set ms = ? where rowid = ?", at - beforeMs, id);
    });
  }

  countOperation(kind: string): void {
    this.#database.run("insert into operations values (?, 1) on conflict do update set count = count + 1", kind);
  }

  operations(): Map<string, number> {
    const rows = this.#database.all<{ kind: string; count: number }>("select * from operations");
    return new Map(rows.map(({ kind, count }) => [kind, count]));
  }

  /** Returns the function that records its end. */
  beginFault(kind: string): (outcome: FaultRecord["outcome"], detail: string) => void {
    const id = this.#database.run("insert into faults values (?1, ?2, ?2, 'open', '')", kind, this.now());
    return (outcome, detail) => {
      const sql = "update faults set ended = ?, outcome = ?, detail = ? where rowid = ?";
      this.#database.run(sql, this.now(), outcome, detail.slice(0, maxFindingLength), id);
      this.#onEvent(`${kind} ${outcome === "open" ? "was interrupted" : outcome}: ${detail}`);
    };
  }

  faults(): FaultRecord[] {
    return this.#database.all("select * from faults order by rowid");
  }

  addFinding(check: Finding["check"], whole: string): void {
    const known = this.findings().filter((finding) => finding.check === check);
    const text = whole.slice(0, maxFindingLength);
    if (known.length >= maxFindingsOfCheck || known.some((finding) => finding.text === text)) return;
    this.#database.run("insert into findings values (?, ?, ?)", check, this.now(), text);
    this.#onEvent(`FAILED ${check}: ${text}`);
  }

  findings(): Finding[] {
    return this.#database.all("select * from findings order by rowid");
  }

  summary(): Summary {
    const seriesOf = (metric: Metric) =>
      this.#database
        .all<{ program: string; name: string; points: string }>(
          `select program, name, json_group_array(json_array(at, value) order by at) as points
           from samples where metric = ? group by program, name, life`,
          metric,
        )
        .map((row) => ({ ...row, points: JSON.parse(row.points) }));
    return {
      plan: this.get("plan")!,
      stretches: this.stretches(),
      series: {
        memory: seriesOf("memory"),
        files: seriesOf("files"),
        disk: seriesOf("disk"),
        latency: seriesOf("latency"),
      },
      faults: this.faults(),
      operations: this.operations(),
      findings: this.findings(),
      longestStallMs: this.get("longestStallMs") ?? 0,
      audit: this.get("audit"),
    };
  }
}
