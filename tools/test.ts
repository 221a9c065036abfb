/**
 * `npm test`: the unit tests. Arguments go to vitest, and a path selects slow tests too: `npm test -- protocol/ledger`.
 * What tests log is shown only after a failure. The last line counts tests.
 */
import { Writable } from "node:stream";
import { createCLI, parseCLI, startVitest } from "vitest/node";
import { exitWithUsage } from "../lib/script-arguments.ts";

const args = ["vitest", "run", ...process.argv.slice(2)];
// `parseCLI` goes on after --help, and takes the path after a misspelled option for its value.
try {
  const cli = createCLI();
  if (cli.parse(["node", ...args], { run: false }).options["help"]) process.exit();
  cli.matchedCommand?.checkUnknownOptions();
} catch (error) {
  exitWithUsage((error as Error).message);
}
const { filter, options } = parseCLI(args);

/** Vitest's reports of failures, Node's warnings, and the error output of programs that tests start. */
const errors: Buffer[] = [];
const stderr = new Writable({
  write(chunk, _, done) {
    errors.push(chunk);
    done();
  },
});

options.silent ??= "passed-only";
if (filter.length === 0) options.project ??= ["unit"];
const vitest = await startVitest(filter, { reporters: ["dot"], ...options }, {}, { stderr });

const tests = vitest.state.getTestModules().flatMap(({ children }) => [...children.allTests()]);
const passed = tests.filter((test) => test.result().state === "passed").length;
const failed = tests.filter((test) => test.result().state === "failed").length;
const skipped = tests.length - passed - failed;

if (process.exitCode) process.stdout.write(Buffer.concat(errors));
// A file that does not load and an unhandled error fail no test, but they must not read as success.
const failures = process.exitCode ? Math.max(1, failed) : failed;
console.log(`${passed} passed, ${failures} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`);
await vitest.exit();
