/** Enforces the import rules of docs/internals/architecture.md. */
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";

const root = join(import.meta.dirname, "..");

/** Lowest layer first. A folder imports only from lower layers, so the folders of one layer are independent. */
type Layers = readonly (readonly string[])[];

const layers: Layers = [
  ["lib", "examples"],
  ["protocol"],
  ["client"],
  ["validator", "gateway", "exporter", "netting", "operator"],
  ["archive"],
  ["cli"],
  ["tools"],
  ["devnet"],
  ["testkit"],
  ["chaos"],
  ["bench"],
  ["e2e"],
];

interface Source {
  /** Path from the repository's root. */
  readonly path: string;
  readonly text: string;
  /** Paths from the root for own files, names for packages. Type imports count. */
  readonly imports: readonly string[];
}

function parseSource(path: string, text: string): Source {
  const pattern = /^(?:import|export)\s[^;]*?from\s+"([^"]+)"|^import\s+"([^"]+)"|\bimport\("([^"]+)"\)/gm;
  const imports = [...text.matchAll(pattern)]
    .map((match) => match[1] ?? match[2] ?? match[3] ?? "")
    .map((name) => (name.startsWith(".") ? join(dirname(path), name) : name));
  return { path, text, imports };
}

const all = globSync(`{${layers.flat().join(",")}}/**/*.ts`, { cwd: root })
  .filter((path) => !path.endsWith(".d.ts"))
  .map((path) => parseSource(path, readFileSync(join(root, path), "utf8")));
const withoutTests = all.filter(({ path }) => !/\.(test|e2e|bench)\.ts$/.test(path));
const shipped = withoutTests.filter(({ path }) => !path.includes("/testing/"));

const isUnder = (path: string, prefixes: readonly string[]) =>
  prefixes.some((prefix) => path === prefix || path.startsWith(`${prefix}/`));

/** Shipped files under the prefixes. Throws if a prefix matches none, so that a move cannot disable a rule. */
function selectSources(prefixes: readonly string[], except: readonly string[] = []): readonly Source[] {
  const stale = [...prefixes, ...except].find((prefix) => !shipped.some(({ path }) => isUnder(path, [prefix])));
  if (stale !== undefined) throw new Error(`no source file under ${stale}`);
  return shipped.filter(({ path }) => isUnder(path, prefixes) && !isUnder(path, except));
}

const findImports = (files: readonly Source[], matches: (name: string, importer: string) => boolean) =>
  files.flatMap(({ path, imports }) => imports.filter((name) => matches(name, path)).map((name) => `${path}: ${name}`));

const findImportsOutside = (files: readonly Source[], allowed: readonly string[]) =>
  findImports(files, (name) => !isUnder(name, allowed));

const findText = (files: readonly Source[], pattern: RegExp) =>
  files.flatMap(({ path, text }) => [...text.matchAll(pattern)].map(([match]) => `${path}: ${match}`));

function findUpwardImports(files: readonly Source[], order: Layers): readonly string[] {
  return order.flatMap((layer, level) =>
    layer.flatMap((folder) => {
      const forbidden = order
        .slice(level)
        .flat()
        .filter((other) => other !== folder);
      return findImports(files, (name, importer) => isUnder(importer, [folder]) && isUnder(name, forbidden));
    }),
  );
}

/** Returns one cycle with its first node repeated at the end, or an empty list. */
function findCycle(nodes: Iterable<string>, successorsOf: (node: string) => readonly string[]): readonly string[] {
  const acyclic = new Set<string>();
  const search = (candidates: Iterable<string>, stack: readonly string[]): readonly string[] => {
    for (const node of candidates) {
      if (acyclic.has(node)) continue;
      if (stack.includes(node)) return [...stack.slice(stack.indexOf(node)), node];
      const cycle = search(successorsOf(node), [...stack, node]);
      if (cycle.length > 0) return cycle;
      acyclic.add(node);
    }
    return [];
  };
  return search(nodes, []);
}

function findFileCycle(files: readonly Source[]): readonly string[] {
  const importsOf = new Map(files.map(({ path, imports }) => [path, imports]));
  return findCycle(importsOf.keys(), (path) => importsOf.get(path) ?? []);
}

/** An import as the deepest folder that holds both files sees it: from one of its entries to another. */
interface SiblingImport {
  readonly parent: string;
  /** The path of a file, or of a folder with a slash at its end. So is `to`. */
  readonly from: string;
  readonly to: string;
  readonly description: string;
}

function toSiblingImport(importer: string, imported: string): SiblingImport {
  const stepsOf = (path: string) => path.split(/(?<=\/)/);
  const from = stepsOf(importer);
  const to = stepsOf(imported);
  const depth = from.findIndex((step, at) => step !== to[at]);
  const parent = from.slice(0, depth).join("");
  return { parent, from: parent + from[depth], to: parent + to[depth], description: `${importer} imports ${imported}` };
}

/**
 * Describes one cycle for each folder whose entries form any, with an import for each step. A file beside folders counts
 * as their sibling, because otherwise a cycle could be hidden by moving one of its files up.
 */
function describeFolderCycles(files: readonly Source[]): readonly string[] {
  const imports = files.flatMap(({ path, imports }) => imports.map((name) => toSiblingImport(path, name)));
  return [...Map.groupBy(imports, ({ parent }) => parent).values()].flatMap((siblings) => {
    const importsOf = Map.groupBy(siblings, ({ from }) => from);
    const cycle = findCycle(importsOf.keys(), (entry) => importsOf.get(entry)?.map(({ to }) => to) ?? []);
    const steps = cycle.slice(1).map((next, at) => {
      const [first, ...others] = siblings.filter(({ from, to }) => from === cycle[at] && to === next);
      return `  ${first?.description}${others.length > 0 ? `, and ${others.length} more like it` : ""}`;
    });
    return cycle.length > 0 ? [[cycle.join(" -> "), ...steps].join("\n")] : [];
  });
}

const clockOrRandomness =
  /\bDate\.now\b|\bnew Date\(\)|\bMath\.random\b|\bperformance\.now\b|\bset(Timeout|Interval|Immediate)\b/g;
const impure = new RegExp(`${clockOrRandomness.source}|\\b(performance|process|console)\\.\\w|\\bfetch\\(`, "g");
const fileModules = ["node:fs"];
const socketModules = [
  "node:net",
  "node:tls",
  "node:http",
  "node:https",
  "node:http2",
  "node:dgram",
  "libp2p",
  "@libp2p/tcp",
];

describe("layers", () => {
  test("a top-level folder imports only from lower layers", () => {
    const helperUsesTestKit = /\/testing\/.*: (testkit|devnet\/api-server)\//;
    expect(findUpwardImports(withoutTests, layers).filter((found) => !helperUsesTestKit.test(found))).toEqual([]);
  });

  test("the CLI and the devnet import nothing from the validator", () => {
    expect(findImports(selectSources(["cli", "devnet"]), (name) => isUnder(name, ["validator"]))).toEqual([]);
  });

  test("no suite imports from another suite's folder", () => {
    const suiteOf = (path: string) => /^e2e\/([^/]+)\//.exec(path)?.[1];
    const inSuites = all.filter(({ path }) => suiteOf(path) !== undefined);
    const isForeign = (name: string, importer: string) => isUnder(name, ["e2e"]) && suiteOf(name) !== suiteOf(importer);
    expect(findImports(inSuites, isForeign)).toEqual([]);
  });
});

describe("cycles", () => {
  test("files form no cycle", () => {
    expect(findFileCycle(all)).toEqual([]);
  });

  test("sibling folders form no cycle, at any depth", () => {
    expect(describeFolderCycles(shipped).join("\n\n")).toBe("");
  });

  /** Takes the path of each file, with the one file that it imports. */
  const treeOf = (imports: Record<string, string>) =>
    Object.entries(imports).map(([path, name]) => parseSource(path, `import type { A } from "${name}";`));

  test("a cycle of folders is reported with its imports, although the files form none", () => {
    const files = treeOf({
      "top/deep/a/one.ts": "../b/inner/one.ts",
      "top/deep/a/two.ts": "../b/two.ts",
      "top/deep/b/three.ts": "../c/one.ts",
      "top/deep/c/two.ts": "../a/three.ts",
      "top/deep/bystander/one.ts": "../a/one.ts",
    });
    expect(findFileCycle(files)).toEqual([]);
    expect(describeFolderCycles(files)).toEqual([
      [
        "top/deep/a/ -> top/deep/b/ -> top/deep/c/ -> top/deep/a/",
        "  top/deep/a/one.ts imports top/deep/b/inner/one.ts, and 1 more like it",
        "  top/deep/b/three.ts imports top/deep/c/one.ts",
        "  top/deep/c/two.ts imports top/deep/a/three.ts",
      ].join("\n"),
    ]);
    expect(describeFolderCycles(files.filter(({ path }) => path !== "top/deep/c/two.ts"))).toEqual([]);
  });

  test("a file in the parent folder does not hide a cycle", () => {
    const files = treeOf({ "top/a/one.ts": "../shared.ts", "top/shared.ts": "./a/two.ts" });
    expect(describeFolderCycles(files)).toEqual([expect.stringContaining("top/a/ -> top/shared.ts -> top/a/\n")]);
  });

  test("a folder may import one file of its parent, and be imported by another", () => {
    const files = treeOf({ "top/main.ts": "./a/one.ts", "top/a/one.ts": "../types.ts" });
    expect(describeFolderCycles(files)).toEqual([]);
  });
});

describe("pure cores", () => {
  test("the protocol opens no file or socket", () => {
    const io = [...fileModules, ...socketModules, "lib/fs", "lib/net"];
    expect(findImports(selectSources(["protocol"]), (name) => isUnder(name, io))).toEqual([]);
  });

  const cores = ["protocol/consensus", "protocol/ledger"];
  const consensusTypes = [
    "protocol/consensus/types.ts",
    "protocol/consensus/parameters.ts",
    "protocol/consensus/voting-power.ts",
  ];
  test.each([
    {
      core: cores,
      allowed: [
        "lib/assert.ts",
        "lib/async/slowdown.ts",
        "lib/json.ts",
        "lib/memoize.ts",
        "protocol/codec",
        "protocol/netting",
        "@noble/hashes",
        "@chainsafe/hashtree",
        "zod",
      ],
    },
    { core: ["validator/signing/signing-record.ts"], allowed: ["protocol/consensus/types.ts"] },
    { core: ["operator/analysis"], allowed: [] },
    {
      core: ["operator/plan"],
      except: ["operator/plan/model-checker"],
      allowed: [
        "operator/api",
        "operator/analysis",
        "lib/list-names.ts",
        "lib/net/dial-failures.ts",
        "protocol/checkpoint/pod-termination-message.ts",
        "protocol/ledger",
        ...consensusTypes,
        "@noble/hashes",
        "croner",
      ],
    },
  ])(
    "$core imports only pure modules, and takes time and randomness as arguments",
    ({ core, except = [], allowed }) => {
      const files = selectSources(core, except);
      expect(findImportsOutside(files, [...core, ...allowed])).toEqual([]);
      expect(findImports(files, (name) => isUnder(name, except))).toEqual([]);
      expect(findText(files, impure)).toEqual([]);
    },
  );

  test("the API types that the planner reads import only pure modules", () => {
    const ledger = ["accounts/currencies", "remembered-ids/capacity", "institutions/lei", "shares/allocation"].map(
      (name) => `protocol/ledger/state/${name}.ts`,
    );
    const own = [
      "lib/cache.ts",
      "lib/json.ts",
      "lib/memoize.ts",
      "operator/api",
      "protocol/consensus",
      "protocol/ledger/state/membership/seat-limits.ts",
      "protocol/ledger/state/institutions/access.ts",
      "protocol/ledger/state/institutions/controls.ts",
      "protocol/ledger/state/institutions/second-reference.ts",
      "protocol/ledger/state/links/peer.ts",
      "protocol/ledger/state/links/state.ts",
      "client/relay-status.ts",
      "protocol/codec",
      "protocol/schemes",
      "protocol/bank-settings.ts",
      "protocol/ledger/state/accounts/settings.ts",
      ...ledger,
    ];
    const files = selectSources(["operator/api"], ["operator/api/crd"]);
    expect(findImportsOutside(files, [...own, "zod", "yaml", "@marcbachmann/cel-js", "node:util"])).toEqual([]);
  });
});

describe("one owner for each capability", () => {
  test("only protocol/crypto casts to Verified", () => {
    expect(findText(selectSources(layers.flat(), ["protocol/crypto"]), /\bas\s+Verified</g)).toEqual([]);
  });

  test("only validator/signing signs votes and proposals; the simulator's Byzantine validators have their own keys", () => {
    const signs = /\b(signBallot|signProposal|signReveal)\b/g;
    const others = selectSources(layers.flat(), ["validator/signing", "protocol/crypto", "validator/simulator"]);
    expect(findText(selectSources(["validator/signing"]), signs)).not.toEqual([]);
    expect(findText(others, signs)).toEqual([]);
  });

  test("only client/connect.ts creates clients of validators", () => {
    const creates = /\bcreateClient\((Admin|Settlement)Service\b/;
    expect(all.filter(({ text }) => creates.test(text)).map(({ path }) => path)).toEqual(["client/connect.ts"]);
  });

  const servers = ["lib", "client", "validator", "archive", "gateway", "exporter", "netting", "operator"];
  test.each([
    {
      owner: "lib/service/probes.ts",
      does: "serves probes",
      pattern: /"\/healthz":(?! describe)|=== "\/healthz"|^ *limitProbeConnections\(/m,
    },
    { owner: "lib/service/log.ts", does: "sets up a log", pattern: /^import (?!type)[^;]* from "pino"/m },
    { owner: "operator/objects/workload.ts", does: "builds pods", pattern: /^ +containers: \[(?!\{ name)/m },
    { owner: "lib/service/run.ts", does: "handles stop signals", pattern: /"SIGTERM"/ },
  ])("in the servers only $owner $does", ({ owner, pattern }) => {
    const found = selectSources(servers).filter(({ text }) => pattern.test(text));
    expect(found.map(({ path }) => path)).toEqual([owner]);
  });

  test("nothing takes a pod's first container for its own", () => {
    const first = /\[\w+\] = arrayAt\(.*"container(s|Statuses)"\)|"container(s|Statuses)"\)\[0\]/;
    const files = selectSources(["operator", "cli", "devnet"], ["operator/contract"]);
    expect(files.filter(({ text }) => first.test(text)).map(({ path }) => path)).toEqual([]);
  });

  const validatorExcept = (...parts: string[]) =>
    selectSources(
      ["validator"],
      parts.map((part) => `validator/${part}`),
    );

  test("in the validator only storage/ opens files, apart from the configuration", () => {
    const files = validatorExcept("storage", "main.ts", "simulator");
    expect(findImports(files, (name) => isUnder(name, fileModules))).toEqual([]);
  });

  test("in the validator only network/ and rpc/ open sockets", () => {
    expect(findImports(validatorExcept("network", "rpc"), (name) => isUnder(name, socketModules))).toEqual([]);
  });

  test("the driver reads the clock through its port, so that the simulator can replace it", () => {
    const files = selectSources(["validator/driver"], ["validator/driver/system-clock.ts"]);
    expect(findText(files, clockOrRandomness)).toEqual([]);
  });
});

test("every property is awaited, since a test would otherwise pass before it has run", () => {
  expect(findText(all, /(?<!(?:await|return|=>)\s+)fc\.(assert|sample)\(/g)).toEqual([]);
});

test("programs combine signals through anySignal, which does not leak", () => {
  const programs = layers.flat().filter((folder) => !["examples", "testkit", "e2e"].includes(folder));
  expect(findText(selectSources(programs, ["lib/async/any-signal.ts"]), /AbortSignal\.any\(/g)).toEqual([]);
});

test("the checks detect violations", () => {
  const files = [
    parseSource("lib/a.ts", 'import type { B } from "../gateway/b.ts";'),
    parseSource("gateway/b.ts", 'export { c } from "../operator/c.ts";'),
    parseSource("operator/c.ts", 'import "../lib/a.ts";\nDate.now();'),
  ];
  expect(findFileCycle(files)).toEqual(["lib/a.ts", "gateway/b.ts", "operator/c.ts", "lib/a.ts"]);
  expect(findUpwardImports(files, layers)).toEqual(["lib/a.ts: gateway/b.ts", "gateway/b.ts: operator/c.ts"]);
  expect(findText(files, impure)).toEqual(["operator/c.ts: Date.now"]);
  expect(() => selectSources(["moved"])).toThrow("no source file");
});
