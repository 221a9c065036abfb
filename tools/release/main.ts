/**
 * `npm run release [-- --key FILE] [DIRECTORY]`: builds everything that a bank downloads from the checked-out commit,
 * into dist/release by default. The same commit on the same machine gives the same bytes, including the signature.
 */

import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { describeApi } from "../../gateway/http/routes.ts";
import { parseScriptArguments } from "../../lib/script-arguments.ts";
import packageJson from "../../package.json" with { type: "json" };
import { auditDependencies } from "../audit/audit.ts";
import { formatAudit } from "../audit/result.ts";
import { root } from "../image/bundle.ts";
import { extensionsImage, type Image, mainImage, referenceOf } from "../image/config.ts";
import { buildImageLayers } from "../image/layers.ts";
import { architecture, archiveNameOf, buildImageArchive } from "../image/oci-archive.ts";
import { archiveFolder } from "./folder-archive.ts";
import { buildKrewManifest, buildKubectlPlugin, pluginName } from "./kubectl-plugin.ts";
import { buildProvenance } from "./provenance.ts";

const { name, version } = packageJson;
const versionSuffix = `${version}-${architecture}`;
const checksums = "SHA256SUMS";

const help = `npm run release -- [--key FILE | --reproduce] [DIRECTORY]

Audits the dependencies, which needs Go and both advisory services, and builds the release.

  --key FILE   minisign's secret key, which signs the checksums. Without it the release is not signed.
  --reproduce  rebuild an existing release to compare its checksums: no audit, and no signature`;

const { values, positionals } = parseScriptArguments(help, {
  options: {
    key: { type: "string" },
    reproduce: { type: "boolean", default: false },
  },
  allowPositionals: true,
});
if (values.reproduce && values.key !== undefined) {
  console.error("--reproduce leaves out the audit, so its files cannot be signed.");
  process.exit(2);
}
const commit = requireCleanCommit();
if (!values.reproduce) await requirePassedAudit();
const out = resolve(positionals[0] ?? join(root, "dist/release"));
mkdirSync(out, { recursive: true });
const files = await buildRelease(commit);
for (const [file, bytes] of Object.entries(files)) writeFileSync(join(out, file), bytes);
if (values.key !== undefined) signChecksums(values.key);
console.log([out, ...readdirSync(out).map((file) => `  ${file}`)].join("\n"));

/** Returns the checked-out commit. Exits if there are other changes, since that release could not be reproduced. */
function requireCleanCommit(): string {
  const git = (...args: readonly string[]) => execFileSync("git", args, { cwd: root, encoding: "utf8" }).trim();
  const changes = git("status", "--porcelain");
  if (changes === "") return git("rev-parse", "HEAD");
  console.error(`A release is built from a commit, but there are uncommitted changes:\n${changes}`);
  process.exit(2);
}

/** Exits unless every dependency was checked and has passed: a skipped check shows nothing. */
async function requirePassedAudit(): Promise<void> {
  const others = (await auditDependencies(root)).filter(({ kind }) => kind !== "passed");
  if (others.length === 0) return;
  console.error(`A release needs a dependency audit that passes in full.\n${others.map(formatAudit).join("\n")}`);
  process.exit(1);
}

/** Returns the release's files by name; the last one has the checksums of all others. */
async function buildRelease(commit: string): Promise<Readonly<Record<string, Uint8Array>>> {
  const [main, extensions] = [await buildImage(mainImage), await buildImage(extensionsImage)];
  const { archive, bill: pluginBill } = await buildKubectlPlugin();
  const archiveName = `${pluginName}-${versionSuffix}.tar.gz`;
  const artifacts = {
    ...main.files,
    ...extensions.files,
    [`${name}-${version}.tgz`]: archiveFolder("charts/validator-swarm"),
    [`${name}-${version}-manifests.tgz`]: archiveFolder("manifests"),
    [`${name}-${version}-crds.yaml`]: concatenateCrds(),
    [`${name}-${version}-gateway.proto`]: readFileSync(join(root, "protocol/proto/gateway/v1/gateway.proto")),
    [`${name}-${version}-openapi.json`]: Buffer.from(await describeApi()),
    [archiveName]: archive,
    [`${pluginName}-${versionSuffix}.cdx.json`]: pluginBill,
    [`${pluginName}-${versionSuffix}.krew.yaml`]: buildKrewManifest(archiveName, digestOf(archive)),
  };
  const subjects = { ...digestsOf(artifacts), ...main.subject, ...extensions.subject };
  const all = {
    ...artifacts,
    [`${name}-${versionSuffix}.provenance.json`]: buildProvenance({ commit, subjects, bill: main.bill }),
  };
  const lines = Object.entries(digestsOf(all)).map(([file, digest]) => `${digest}  ${file}\n`);
  return { ...all, [checksums]: Buffer.from(lines.join("")) };
}

async function buildImage(image: Image) {
  const layers = await buildImageLayers(image);
  const { bytes, digest } = buildImageArchive(image, layers);
  const bill = layers.programs.find(({ path }) => path.endsWith(".cdx.json"))?.contents ?? new Uint8Array();
  return {
    files: { [archiveNameOf(image)]: bytes, [`${image.name}-${versionSuffix}.cdx.json`]: bill },
    subject: { [referenceOf(image)]: digest.replace("sha256:", "") },
    bill,
  };
}

function digestOf(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}

function digestsOf(files: Readonly<Record<string, Uint8Array>>): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(files).map(([file, bytes]) => [file, digestOf(bytes)]));
}

function concatenateCrds(): Uint8Array {
  const folder = join(root, "crds");
  const texts = readdirSync(folder)
    .toSorted()
    .map((file) => readFileSync(join(folder, file), "utf8"));
  return Buffer.from(texts.join("---\n"));
}

/** Signs the checksums, and the comment that names the release. Asks for the key's password if it has one. */
function signChecksums(key: string): void {
  const args = ["-S", "-s", resolve(key), "-m", join(out, checksums), "-t", `${name} ${version}, commit ${commit}`];
  const { status, error } = spawnSync("minisign", args, { stdio: ["inherit", "ignore", "inherit"] });
  if (status === 0) return;
  console.error(error ? `minisign does not run: ${error.message}` : "The release is not signed.");
  process.exit(1);
}
