import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { findCommand, nameOf } from "../../cli/parsing/command-tree.ts";
import { createProgram } from "../../cli/program.ts";
import { docsDirectory, matchesOutput, readSections } from "../../testkit/docs/command-runner.ts";
import { gateCommands } from "../../tools/verify/gate.ts";
import { coveredElsewhere } from "./commands/covered-elsewhere.ts";
import { smokeBenchmarks } from "./commands/smoke-benchmarks.ts";
import { quickstartCommands, smokeCommands } from "./commands/smoke-commands.ts";

const pages = [
  "../README.md",
  "../CONTRIBUTING.md",
  "../CHANGELOG.md",
  "../SECURITY.md",
  "../e2e/README.md",
  ...readdirSync(docsDirectory, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".md")),
];
const sections = pages.flatMap(readSections);

/** Links of the sections that suites run: `page.md#section`, or `page.md` for all of it. */
const followed = readdirSync(join(import.meta.dirname, ".."), { recursive: true, encoding: "utf8" })
  .filter((path) => path.endsWith(".ts") && !path.endsWith(".test.ts"))
  .flatMap((path) => [
    ...readFileSync(join(import.meta.dirname, "..", path), "utf8").matchAll(/\brunDocCommands\(\s*"([^"]+)"/g),
  ])
  .map(([, link = ""]) => link);

test("every command in docs/ is run verbatim by a suite", () => {
  const withCommands = sections.filter(({ blocks }) => blocks.some(({ skipReason }) => skipReason === undefined));
  expect(withCommands.length).toBeGreaterThan(10);
  const unrun = withCommands.filter(
    ({ link }) => !followed.includes(link) && !followed.includes(link.split("#")[0] ?? ""),
  );
  expect(unrun.map(({ link }) => link)).toEqual(["operations/on-call.md#names"]);
});

/** A command of the documentation: `program` in one spelling of several, options without their values. */
interface Command {
  readonly program: string;
  readonly options: readonly string[];
}

const { commands: tree } = createProgram();

/** Returns the `swarm` command that a line runs, without its arguments, such as `swarm proof verify`. */
function fullNameOf(line: string): string | undefined {
  const [program, ...words] = line.split(/ +/);
  const { command } = findCommand(tree, words);
  return program === "swarm" && command !== tree ? `swarm ${nameOf(command)}` : undefined;
}

/** Finds lines that begin with a program, possibly after variables. A synopsis (`[options]`) only names the program. */
function parseCommands(text: string): readonly Command[] {
  const line =
    /^((?:\w+=(?:"[^"]*"|\S+) )*)((?:npm run|npm|npx node|npx swarm|kubectl swarm|swarm|npx|node|kubectl|helm|kind|skopeo) [\w./:-]+)(.*)/gm;
  return [...text.replaceAll("\\\n", " ").matchAll(line)].map(([, variables = "", program = "", rest = ""]) => {
    const words = rest.replace(/ #.*|.*\[options\]/, "");
    const spelled = program.replace(/^(npx|kubectl) swarm/, "swarm");
    return {
      program: fullNameOf(`${spelled}${rest}`) ?? spelled,
      options: [...variables.matchAll(/\w+(?==)/g), ...words.matchAll(/(?<= )--?\w[\w-]*/g)].map(([word]) => word),
    };
  });
}

/** Commands that suites run, by program, with all of their options. */
const run = new Map<string, Set<string>>();
const tried = sections.flatMap(({ blocks }) =>
  blocks.flatMap(({ commands, skipReason }) => (skipReason ? [] : [commands])),
);
const smokeRuns = [...Object.values(smokeCommands), ...Object.values(smokeBenchmarks)];
const suites = Object.values(gateCommands);
for (const { program, options } of [...suites, ...tried, ...smokeRuns, quickstartCommands].flatMap(parseCommands))
  run.set(program, new Set([...(run.get(program) ?? []), ...options]));

/** Returns the program and options that no suite runs; undefined if all are covered. */
function findUntestedUsage({ program, options }: Command): string | undefined {
  const known = run.get(program);
  const missing = options.filter((option) => !known?.has(option));
  return known && missing.length === 0 ? undefined : [program, ...missing].join(" ");
}

test("all other commands in code blocks and all package.json scripts are run, possibly with a smaller workload", () => {
  const { scripts, bin } = JSON.parse(readFileSync(join(docsDirectory, "../package.json"), "utf8"));
  const programs = [
    ...Object.keys(scripts)
      .filter((name) => !/^pre/.test(name))
      .map((name) => (name === "start" || name === "test" ? `npm ${name}` : `npm run ${name}`)),
    ...Object.keys(bin).map((name) => (name === "swarm" ? "swarm status" : `npx ${name}`)),
  ].map((program) => ({ program, options: [] }));
  const documented = sections.flatMap(({ text }) =>
    [...text.matchAll(/^```(\w*)[^\n]*\n(.*?)^```$/gms)].flatMap(([, language, block = ""]) =>
      language === "sh" ? [] : parseCommands(block),
    ),
  );
  expect(documented.length).toBeGreaterThan(60);
  const left = [...documented, ...programs].flatMap((command) => findUntestedUsage(command) ?? []);
  expect([...new Set(left)].toSorted()).toEqual(Object.keys(coveredElsewhere).toSorted());
});

test("untested blocks are few and each gives a reason", () => {
  const untried = sections.flatMap(({ link, blocks }) =>
    blocks.flatMap((each) => (each.skipReason ? [`${link}: ${each.skipReason}`] : [])),
  );
  expect(untried).toEqual([
    "operations/hardware-keys.md#a-key-in-aws-kms: an AWS account",
    "operations/install.md#the-image: a container engine and a registry",
    "operations/install.md#the-image: a registry",
    "tutorial/first-cluster.md#install-prometheus-and-grafana: the Prometheus community's chart",
    "tutorial/first-cluster.md#install-prometheus-and-grafana: a running Grafana",
    "tutorial/first-cluster.md#4-run-a-chaos-experiment: Chaos Mesh's chart",
  ]);
});

test("the tutorial leads from a clone to a payment on a cluster in at most six commands", () => {
  const blocks = sections.flatMap(({ link, blocks }) => (/first-cluster\.md#[12]-/.test(link) ? blocks : []));
  const script = blocks.map(({ commands }) => commands.replaceAll("\\\n", " ")).join("");
  const commands = script.trim().split(/\n|\|+|&&|;|\$\(/);
  expect(commands.length).toBeLessThanOrEqual(6);
  expect([commands[0], commands.at(-1)]).toEqual([
    expect.stringMatching(/^docker .*build/),
    expect.stringContaining(" submit "),
  ]);
});

test("an image for several platforms is not left to Docker's default builder, which may refuse it", () => {
  const scripts = sections.flatMap(({ blocks }) => blocks.map(({ commands }) => commands));
  for (const script of scripts)
    for (const [build] of script.matchAll(/^docker .*--platform \S+,.*/gm)) {
      const [, builder] = /--builder (\S+)/.exec(build) ?? [];
      expect(script, build).toContain(`docker buildx create --name ${builder} --driver docker-container\n`);
    }
});

test("on-call commands appear only in code blocks, since only those are run", () => {
  const loose = ["operations/on-call.md", "operations/runbooks.md"].flatMap(readSections).flatMap(({ link, text }) => {
    const prose = text.replace(/^```.*?^```$/gms, "");
    const commands = [...prose.matchAll(/`((?:kubectl|helm|swarm|openssl) [^`]+ [^`]+)`/g)].map(
      ([, each = ""]) => each,
    );
    // A command's name without arguments only refers to it.
    const withArguments = commands.filter((command) => command !== fullNameOf(command));
    return withArguments.map((command) => `${link}: ${command}`);
  });
  expect(loose).toEqual([]);
  const others = ["operations/on-call.md", "operations/runbooks.md"].flatMap(
    (page) => readFileSync(join(docsDirectory, page), "utf8").match(/^```(?!sh\n).+/gm) ?? [],
  );
  expect(others).toEqual([]);
});

test("command output is compared word by word, except for wildcards", () => {
  expect(matchesOutput("NAME   READY\nproduction  True\n", "NAME READY\nproduction True\n")).toBe(true);
  expect(matchesOutput("ready after 12.3 s\n", "ready after … s\n")).toBe(true);
  expect(matchesOutput("not ready after 12.3 s\n", "ready after … s\n")).toBe(false);
  expect(matchesOutput("a\nb\nc\n", "…\nc\n")).toBe(true);
  expect(matchesOutput("a\nb\n", "a\n")).toBe(false);
});
