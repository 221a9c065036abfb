/**
 * Builds validator releases for the devnet, where images are content-addressed JavaScript files in the bundle store:
 * the current sources, the same under another version, and releases with one fault each.
 */
import { execFile } from "node:child_process";
import { mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { promisify } from "node:util";
import type { Plugin } from "esbuild";
import { kubeletLayout } from "../../devnet/kubelet/directory-layout.ts";
import { digestOfBundle } from "../../devnet/kubelet/images.ts";
import { hostEnvironment } from "../../devnet/kubelet/pod/container-env-and-args.ts";
import { compileCacheOf } from "../../devnet/program-cache/compiled-code.ts";
import { type Edit, patch } from "../../lib/testing/source-text-patch.ts";
import { bundleInto, root } from "../../tools/image/bundle.ts";

const entry = "validator/main.ts";

/** A release: the sources with some edits. */
export interface Release {
  readonly name: string;
  readonly edits: readonly Edit[];
}

export interface BuiltRelease {
  /** Value for `spec.image`. */
  readonly image: string;
  /** The file that Node runs. */
  readonly program: string;
  readonly durationMs: number;
}

const ledger = "protocol/ledger/payments/rules.ts";
const execution = "validator/driver/execution/execution.ts";
const nextEpoch = "validator/driver/epoch-transition.ts";
const status = "validator/driver/queries/validator-status.ts";

const debtorCheckAnchor = "  if (debtor >= count) return unknownDebtor;\n";
const moveAnchor = "  if (debtor === creditor) return;\n";
const executionAnchor = "  async function executed(block: Block, result: ExecutedBlock): Promise<void> {\n";
const mainAnchor = "if (import.meta.main) main();";
const startupAnchor = "  return driver.services;\n";
const epochChangeAnchor = "  const next = context.epochAfter(closing);\n";

/** Number of blocks that the release executes after it has caught up, before it stalls. */
const blocksBeforeStall = 10;
const stalls: Edit = {
  file: execution,
  search: executionAnchor,
  replace: `${executionAnchor}    const self = globalThis as { live?: number };
    if (Date.now() - block.header.time < 3_000) self.live = (self.live ?? 0) + 1;
    if ((self.live ?? 0) > ${blocksBeforeStall}) await new Promise(() => {});
`,
};
const exitStatement = "process.exit(70)";

/** The release of these sources. */
export const release: Release = { name: "release", edits: [] };

/** The same rules under the version 0.`minor`.0. */
export const releaseNumbered = (minor: number): Release => ({
  name: minor === 2 ? "next" : `next-${minor}`,
  edits: [{ file: "package.json", search: '"version": "0.1.0"', replace: `"version": "0.${minor}.0"` }],
});

export const nextRelease = releaseNumbered(2);

/** Appends an unknown field to every message between members: number 63, two bytes. */
const appendUnknownField = (file: string): Edit => ({
  file,
  search: 'toBinary } from "@bufbuild/protobuf";',
  replace: `toBinary as known } from "@bufbuild/protobuf";
const toBinary: typeof known = (schema, message) => Uint8Array.from([...known(schema, message), 0xfa, 3, 2, 1, 2]);`,
});

/**
 * Differences that the release after this one may have: it sends more fields, reads a volume format that it does not
 * write yet, and knows a protocol version in which every message is all or none.
 */
export const laterRelease: Release = {
  name: "later",
  edits: [
    ...nextRelease.edits,
    appendUnknownField("protocol/codec/gossip.ts"),
    appendUnknownField("protocol/codec/peer-requests.ts"),
    {
      file: "protocol/ledger/rules-by-version.ts",
      search: "[1, version1]",
      replace: "[1, version1], [2, { ...version1, transferEach: transferAll }]",
    },
    {
      file: "validator/storage/volume-format.ts",
      search: "reads: 4,",
      replace: "reads: 5,",
    },
  ],
};

/** Releases with one fault each. */
export const brokenReleases = {
  /** Rejects one payment in 10,000, by its UETR, that every other release settles. */
  wrongRoot: {
    name: "wrong-root",
    edits: [
      {
        file: ledger,
        search: debtorCheckAnchor,
        replace: `${debtorCheckAnchor}  if ((record[at] as number) % 10_000 === 0) return zeroAmount;\n`,
      },
    ],
  },
  /** Moves one minor unit too much with each payment for which this condition on its `amount` holds. */
  wrongBalance: (condition = "true"): Release => ({
    name: "wrong-balance",
    edits: [{ file: ledger, search: moveAnchor, replace: `${moveAnchor}  if (${condition}) amount += 1;\n` }],
  }),
  crashesAtStart: {
    name: "crashes-at-start",
    edits: [{ file: entry, search: mainAnchor, replace: `if (import.meta.main) ${exitStatement};` }],
  },
  gatewayCrashes: {
    name: "gateway-crashes",
    edits: [{ file: "gateway/main.ts", search: "await runService(", replace: `${exitStatement};\nawait runService(` }],
  },
  /** Exits as soon as it is a member, and whenever it starts as one. */
  crashesAtPromotion: {
    name: "crashes-at-promotion",
    edits: [
      {
        file: nextEpoch,
        search: epochChangeAnchor,
        replace: `${epochChangeAnchor}  if (next.membership.self !== undefined) ${exitStatement};\n`,
      },
      {
        file: entry,
        search: startupAnchor,
        replace: `  if (driver.services.status().role === "validator") ${exitStatement};\n${startupAnchor}`,
      },
    ],
  },
  /** Stops executing some blocks after it has caught up. */
  stalls: { name: "stalls", edits: [stalls] },
  /** Leaks 4 MiB with every block. */
  leaks: {
    name: "leaks",
    edits: [
      {
        file: execution,
        search: executionAnchor,
        replace: `${executionAnchor}    ((globalThis as { kept?: Buffer[] }).kept ??= []).push(Buffer.alloc(4 << 20, 1));\n`,
      },
    ],
  },
  /** Stalls, and still reports that it is ready. */
  pretends: {
    name: "pretends",
    edits: [stalls, { file: status, search: "const reason = notReady();", replace: 'const reason = "";' }],
  },
  /** Members exit with the next block once this file exists, all at once, and again whenever they start. */
  diesWith: (file: string): Release => ({
    name: "dies",
    edits: [
      {
        file: execution,
        search: executionAnchor,
        replace: `${executionAnchor}    if (membership().self !== undefined && process.getBuiltinModule("node:fs").existsSync(${JSON.stringify(file)})) ${exitStatement};\n`,
      },
    ],
  }),
} as const;

/**
 * Builds a release's programs into the bundle store of the swarm in this directory. Throws when an edit no longer
 * matches the sources.
 */
export async function buildReleaseImage(
  release: Release,
  devnetDirectory: string,
  programs: readonly string[] = ["validator"],
): Promise<BuiltRelease> {
  const began = performance.now();
  const { name } = release;
  const plugin = createPatchPlugin(release);
  const { bundles } = kubeletLayout(devnetDirectory);
  const staging = join(bundles, `making-${name}`);
  mkdirSync(staging, { recursive: true });
  // These follow the validators to every release.
  await bundleInto(staging, [...programs, "archiver", "checkpoint"], { plugins: [plugin] });
  const digest = digestOfBundle(staging);
  const directory = join(bundles, `sha256-${digest}`);
  rmSync(directory, { recursive: true, force: true });
  renameSync(staging, directory);
  const program = join(directory, "validator.mjs");
  const env = { ...hostEnvironment(), NODE_COMPILE_CACHE: compileCacheOf(program) };
  // Fills the compile cache before many processes start at once on two cores under load. A release that crashes at its
  // start also does so here.
  await promisify(execFile)(process.execPath, [program, "--help"], { env }).catch(() => {});
  return { image: `sha256:${digest}`, program, durationMs: Math.round(performance.now() - began) };
}

/** Plugin that applies a release's edits while building. Throws when an edit no longer matches the sources. */
export function createPatchPlugin({ name, edits }: Release): Plugin {
  const patched = patch(edits, (file) => readFileSync(join(root, file), "utf8"));
  if (patched.kind === "stale") throw new Error(`the release ${name} must be written anew: ${patched.reason}`);
  return withFiles(patched.files);
}

/** Replaces the content of these files, by their paths from the sources' root. */
function withFiles(files: ReadonlyMap<string, string>): Plugin {
  return {
    name: "patched",
    setup({ onLoad }) {
      onLoad({ filter: /\.(ts|json)$/ }, ({ path }) => {
        const contents = files.get(relative(root, path));
        return contents === undefined ? undefined : { contents, loader: path.endsWith(".json") ? "json" : "ts" };
      });
    },
  };
}
