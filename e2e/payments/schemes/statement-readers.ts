/** Third-party readers of camt.053. Each returns for every file its balances and entries, in signed cents. */
import { execFileSync } from "node:child_process";
import { dirname, join } from "node:path";
import { install } from "../../../testkit/programs/programs.ts";
import { runPython } from "./python.ts";

interface Figures {
  readonly balances: readonly number[];
  readonly entries: readonly number[];
  /** The statement's number, and the fields of each entry that the reader has a place for. AqBanking has none. */
  readonly sequence?: string;
  readonly details?: readonly Record<string, unknown>[];
}

const run = (program: string, ...args: readonly string[]) =>
  execFileSync(program, args, { encoding: "utf8", stdio: "pipe", maxBuffer: 1 << 28 });

export const figuresOf = ({ balances, entries }: Figures): Figures => ({ balances, entries });

export const statementReaders = {
  Prowide(files) {
    const source = join(import.meta.dirname, "prowide/ReadStatements.java");
    const printed = run("java", "-cp", install("prowide"), source, ...files);
    return printed
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Figures);
  },
  camt053: (files) => runPython("camt053", "read_statements.py", files) as Figures[],
  AqBanking(files) {
    install("aqbanking");
    return files.map((file) => {
      const args = ["-D", join(dirname(file), "aqbanking"), "import", "--importer=xml", "--profile=camt_053_001_04"];
      // Values are percent-encoded fractions.
      const [balances = [], entries = []] = run("aqbanking-cli", ...args, "-f", file)
        .split("#balanceList")
        .map((part) => [...part.matchAll(/ value="(-?\d+)(?:%2F(\d+))?/g)])
        .map((values) => values.map(([, above = "", below = "1"]) => Number((100n * BigInt(above)) / BigInt(below))));
      return { balances, entries };
    });
  },
} satisfies Record<string, (files: readonly string[]) => readonly Figures[]>;
