/** `swarm audit verify` over volumes of a swarm whose chain certifies the trails. */
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { buildTrail, type Files, verifyFiles } from "../../protocol/audit/testing/trails.ts";
import { decodeEntryBundle, encodeEntryBundle, leafHashes } from "../../protocol/audit/trail/entry-bundle.ts";
import { parseAction } from "../../protocol/audit/trail/record.ts";
import { bundlePath, tileWidth } from "../../protocol/audit/trail/tiled-merkle-tree.ts";
import { iterateRecords } from "../../protocol/audit/trail/verification.ts";
import { canonicalJson } from "../../protocol/ledger/canonical-json.ts";
import { encodeAnchor } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { createSwarm, type Swarm } from "../../validator/driver/testing/swarm.ts";
import { anchorOf } from "../../validator/driver/testing/trust-anchor.ts";
import { type RecordedTrails, readTrailFiles, recordTrails, zoned } from "../../validator/testing/recorded-trails.ts";
import { outputSchemas } from "../json-outputs.ts";
import { parseDocumentedLines, parseDocumentedOutput } from "../testing/api-server-fixture.ts";
import { createHome, type Home } from "../testing/run-cli-process.ts";

let home: Home;
let recorded: RecordedTrails;
beforeAll(async () => {
  home = createHome();
  recorded = await recordTrails();
  for (const [node, files] of recorded.trails.entries()) {
    write(node, files);
    writeFileSync(join(volume(node), "genesis.json"), recorded.genesis);
  }
});
afterAll(() => home[Symbol.dispose]());

const volume = (node: number) => join(home.path, `.swarm/test/volumes/seat-${node}`);

function write(node: number, files: Files, folder = join(volume(node), "audit/000001")): void {
  rmSync(folder, { recursive: true, force: true });
  for (const [path, bytes] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes);
  }
}

/** Copies a folder of a node's disk to its volume here. */
async function copyFolder({ nodes }: Swarm, node: number, folder: string): Promise<void> {
  const { disk } = nodes[node]!;
  mkdirSync(join(volume(node), folder), { recursive: true });
  for (const path of disk.files().keys()) {
    if (!path.startsWith(`/volume/${folder}/`)) continue;
    const file = await disk.open(path, { create: false });
    writeFileSync(join(volume(node), path.slice("/volume/".length)), await file.read(0, await file.size()));
  }
}

async function verify(...args: readonly string[]) {
  const { code, out } = await home.run(["audit", "verify", "--json", ...args]);
  return { code, ...parseDocumentedOutput(outputSchemas["audit verify"], out) };
}

const verdictsOf = ({ trails }: Awaited<ReturnType<typeof verify>>) => trails.map(({ verdict }) => verdict);
const intact = ["intact", "intact", "intact", "intact"];

test("once genesis has expired, only a current anchor confirms the blocks", async () => {
  expect(await home.run(["audit", "verify"])).toMatchObject({
    code: 0,
    err: expect.stringMatching(/^UNCONFIRMED .* expired/),
  });
  const anchor = { ...anchorOf(recorded.swarm), time: Date.now() };
  const verifyWith = (set: typeof anchor.set) => {
    writeFileSync(join(home.path, "anchor.json"), encodeAnchor("test", { ...anchor, set }));
    return home.run(["audit", "verify", "--anchor", "anchor.json"]);
  };
  expect(await verifyWith(anchor.set)).toMatchObject({ code: 0, err: "" });
  const members = anchor.set.members.map((each, i) => ({ ...each, blsKey: String(i).repeat(96) }));
  expect(await verifyWith({ ...anchor.set, members })).toMatchObject({
    code: 1,
    err: expect.stringContaining("no unbroken chain"),
  });
});

test("each trail is anchored on chain, and the one that was rolled back is named", async () => {
  const { code, trails } = await verify();
  expect(code).toBe(0);
  for (const { size, anchored } of trails) {
    expect(anchored!.size).toBeGreaterThan(size / 2);
    expect(anchored!.height).toBeGreaterThan(0);
  }
  write(0, recorded.earlier);
  const after = await verify();
  expect(after.code).toBe(1);
  expect(after.trails.map(({ damage }) => damage?.kind)).toEqual(["cut", undefined, undefined, undefined]);
  write(0, recorded.trails[0]!);
});

test("a trail that an attacker rewrote and signed with another key is not intact", async () => {
  const { chainId } = recorded.swarm.chain;
  const records = verifyFiles(recorded.trails[0]!).records.slice(1).toSpliced(100, 1);
  const attacker = ed25519Signer(new Uint8Array(32).fill(9));
  const { files } = buildTrail(records, [], `validator-swarm/${chainId}/seat-0`, attacker);
  expect(verifyFiles(files).damage).toBeUndefined();
  write(0, files);
  const all = await verify();
  expect([all.code, ...verdictsOf(all)]).toEqual([1, "unproven", "intact", "intact", "intact"]);
  expect(all.missing).toMatchObject([{ origin: `validator-swarm/${chainId}/seat-0`, trail: 1 }]);
  const alone = await verify(join(volume(0), "audit/000001"));
  expect([alone.code, ...verdictsOf(alone)]).toEqual([1, "unproven"]);
  write(0, recorded.trails[0]!);
});

test("seals recomputed with another first key prove nothing", async () => {
  const { chain, signersOf } = recorded.swarm;
  const records = verifyFiles(recorded.trails[0]!).records;
  const written = (all: typeof records) =>
    buildTrail(all, [], `validator-swarm/${chain.chainId}/seat-0`, signersOf(0).peer).files;
  expect((await verify()).trails.map(({ keyProven }) => keyProven)).toEqual([true, true, true, true]);
  // The first record either names the original first key, or differs from the one anchored in a block.
  for (const all of [records, records.slice(1)]) {
    write(0, written(all));
    const [{ keyProven, damage } = {}] = (await verify()).trails;
    expect([keyProven, damage?.kind]).toEqual([false, "changed"]);
  }
  write(0, recorded.trails[0]!);
});

test("a truncated trail is not intact, even if it looks like a copy from an archive", async () => {
  const { chain, signersOf } = recorded.swarm;
  const records = verifyFiles(recorded.trails[0]!).records.slice(0, 200);
  const { files } = buildTrail(records, [], `validator-swarm/${chain.chainId}/seat-0`, signersOf(0).peer);
  for (const path of ["head", "first.key"]) files.delete(path);
  write(0, files);
  const { code, trails } = await verify();
  expect([code, trails[0]?.damage]).toMatchObject([1, { kind: "cut", entry: 200 }]);
  expect(trails[0]?.anchored?.size).toBeGreaterThan(0);
  write(0, recorded.trails[0]!);
});

test("an archive that is the beginning of a whole trail is intact, and one that differs from it is not", async () => {
  const { chain, signersOf } = recorded.swarm;
  const archive = join(home.path, ".swarm/test/volumes/store");
  const { records } = verifyFiles(recorded.trails[0]!);
  const verifyWith = (some: typeof records) => {
    const { files } = buildTrail(some, [], `validator-swarm/${chain.chainId}/seat-0`, signersOf(0).peer);
    for (const path of ["head", "first.key"]) files.delete(path);
    write(0, files, join(archive, "000001"));
    return home.run(["audit", "verify"]);
  };
  const filed = { code: 0, out: expect.stringMatching(/INTACT.*filed up to record 199/) };
  expect(await verifyWith(records.slice(0, 200))).toMatchObject(filed);
  const other = await verifyWith(records.slice(0, 201).toSpliced(199, 1));
  expect(other).toMatchObject({ code: 1, out: expect.stringContaining("DAMAGED") });
  rmSync(archive, { recursive: true });
});

test("a record changed together with its hash is located above the anchored prefix", async () => {
  const files = new Map(recorded.trails[0]!);
  const [bundle] = [...files.keys()].filter((path) => path.startsWith("tile/entries/") && path.includes(".p/"));
  const entries = [...decodeEntryBundle(files.get(bundle!)!).entries];
  const forged = encodeEntryBundle([...entries.slice(0, -1), Buffer.from("forged")]);
  files.set(bundle!, forged).set(bundle!.replace("entries", "0"), leafHashes(forged));
  // Without the first key no seal helps.
  for (const path of ["head", "first.key"]) files.delete(path);
  write(0, files);
  const [{ damage, anchored } = {}] = (await verify()).trails;
  expect(anchored?.size).toBeGreaterThan(0);
  expect(damage).toMatchObject({ kind: "changed", entry: anchored?.size });
  write(0, recorded.trails[0]!);
});

test("every anchored trail must be present, under its own number", async () => {
  const [audit, trail] = [join(volume(3), "audit"), join(volume(3), "audit/000001")];
  const origin = `validator-swarm/${recorded.swarm.chain.chainId}/seat-3`;
  rmSync(join(trail, "verifier"));
  const unnamed = await verify();
  expect([unnamed.code, unnamed.trails[3]?.damage?.file]).toEqual([1, "verifier"]);
  write(3, recorded.trails[3]!);
  renameSync(trail, join(audit, "000002"));
  const renamed = await verify();
  expect([renamed.code, ...verdictsOf(renamed)]).toEqual([1, "intact", "intact", "intact", "unproven"]);
  expect(renamed.missing).toMatchObject([{ origin, trail: 1 }]);
  rmSync(audit, { recursive: true });
  const gone = await verify();
  expect([gone.code, gone.trails.length]).toEqual([1, 3]);
  expect(gone.missing).toMatchObject([{ origin, trail: 1 }]);
  // Naming trails individually skips the check for missing ones.
  expect((await verify(join(volume(0), "audit/000001"))).code).toBe(0);
  write(3, recorded.trails[3]!);
  const after = await verify();
  expect([after.code, ...verdictsOf(after), after.missing]).toEqual([0, ...intact, []]);
});

test("a volume leads from genesis to the present validator set, even if its trail dropped the records that did", async () => {
  const swarm = createSwarm({ seed: 95, trails: true, parameters: { idleInterval: 50 } });
  const status = () => swarm.driver(0).services.status();
  await swarm.startAll();
  const change = swarm.governance(0, { kind: "set-parameters", parameters: { idleInterval: 60 } });
  expect(await swarm.driver(0).services.submitGovernance(change.bytes)).toMatchObject({ kind: "accepted" });
  await swarm.until(() => status().epoch === 1, 20_000);
  for (let round = 0; round < 3; round++) {
    const until = status().finalizedHeight + 20;
    await swarm.until(() => status().finalizedHeight > until, 60_000);
    await swarm.nodes[0]!.store!.trail!.publish();
  }
  const files = await readTrailFiles(swarm, 0);
  const records = [...iterateRecords({ read: (path) => files.get(path) }, verifyFiles(files))];
  const { entry } = records.find(({ record }) => record.kind === "action" && parseAction(record)?.act === "handover")!;
  // While the records are there, they show what a key did.
  write(0, files);
  const signedBy = async (key = "") => (await home.run(["audit", "show", volume(0), "--party", key])).out;
  expect(await signedBy(swarm.chain.genesis.governance.keys[0])).toContain('"kind":"set-parameters"');
  expect(await signedBy(swarm.chain.genesis.institutions[0]?.key)).not.toContain("set-parameters");
  for (let bundle = 0; bundle <= entry / tileWidth; bundle++) files.delete(bundlePath(bundle));
  write(0, files);
  writeFileSync(join(home.path, "other.json"), canonicalJson(swarm.chain.genesis));
  const anchoredHeight = async () => {
    const { trails } = await verify(join(volume(0), "audit/000001"), "--genesis", "other.json");
    return trails[0]?.anchored?.height;
  };
  expect(await anchoredHeight()).toBe(0);
  await copyFolder(swarm, 0, "handovers");
  expect(await anchoredHeight()).toBeGreaterThan(0);
  rmSync(join(volume(0), "handovers"), { recursive: true });
  write(0, recorded.trails[0]!);
});

test("payments of a residency zone are shown with the members that held them, and what is not proven by name", async () => {
  const show = async (...args: readonly string[]) => {
    const { code, out } = await home.run(["audit", "residency", "--json", ...args]);
    return { code, shown: out === "" ? [] : parseDocumentedLines(outputSchemas["audit residency"], out) };
  };
  const uetrs = [0, 1].map((i) => Buffer.from(recorded.swarm.uetr(zoned.id, i)).toString("hex"));
  const { code, shown } = await show("--payment", uetrs[0]!);
  expect(code).toBe(0);
  const { members } = recorded.swarm.genesisConfig;
  const inside = members.slice(0, 3).map(({ id: seat, region }) => ({ seat, region, signed: true }));
  const holders = [{ role: "reader", name: "CN=gateway" }, ...inside.map(({ seat: name }) => ({ name }))];
  expect(shown).toMatchObject([
    { zone: "EU", batch: { payments: uetrs, count: 2, members: inside }, gaps: [] },
    { zone: "EU", holders, gaps: [] },
  ]);
  expect((await show("--zone", "US")).code).toBe(3);
  // Members outside the zone saw the block, but not who is paid in it.
  const without = await show(join(volume(1), "audit"));
  expect([without.code, without.shown[0]?.batch?.payments]).toEqual([1, null]);
  expect(without.shown.map(({ gaps }) => gaps.length)).toEqual([1, 2]);
});

test("a payment is followed from its batch, in one trail, to the blocks that others have of it", async () => {
  const uetr = Buffer.from(recorded.swarm.uetr(zoned.id, 1)).toString("hex");
  const { out } = await home.run(["audit", "show", "--payment", uetr, "--json"]);
  const records = parseDocumentedLines(outputSchemas["audit show"], out);
  expect(records.filter(({ what }) => what === "batch").map(({ trail }) => trail.at(-1))).toEqual(["0"]);
  const proposed = records.filter(({ what }) => what === "proposal");
  expect(new Set(proposed.map(({ block }) => block)).size).toBe(1);
  expect(new Set(proposed.map(({ trail }) => trail)).size).toBe(4);
});

test("an incident's report begins with the payments that waited, and has their value if blocks prove it", async () => {
  const draft = async (...args: readonly string[]) => home.run(["audit", "incident", "--json", ...args]);
  const html = () => readFileSync(join(home.path, "draft.html"), "utf8");
  const { code, out } = await draft("--late", "0.001", "--html", "draft.html");
  expect(code).toBe(0);
  const uetr = Buffer.from(recorded.swarm.uetr(zoned.id, 0)).toString("hex");
  const shown = parseDocumentedOutput(outputSchemas["audit incident"], out);
  expect(shown.late).toContain(uetr);
  expect(html()).toContain(uetr);
  // Copies of trails have no blocks.
  expect([shown.value, shown.unproven]).toEqual([null, shown.late.length]);
  expect(html()).toContain("not proven");
  await copyFolder(recorded.swarm, 1, "log");
  const { late, value } = parseDocumentedOutput(
    outputSchemas["audit incident"],
    (await draft("--late", "0.001", "--html", "draft.html")).out,
  );
  const amount = (late.length / 100).toFixed(2);
  expect(value).toEqual([{ currency: "EUR", payments: late.length, amount }]);
  expect(html()).toContain(`${amount} EUR in ${late.length} payments`);
  expect((await draft("--late", "60")).code).toBe(3);
  // Without a part of a trail, payments may be missing in the draft.
  const files = new Map(recorded.trails[2]!);
  files.delete(bundlePath(1));
  write(2, files);
  expect((await draft("--late", "0.001", "--html", "draft.html")).code).toBe(1);
  expect(html()).toContain("the files with records 256 to 511 are gone");
  write(2, recorded.trails[2]!);
});

test("copies without a genesis document need one", async () => {
  writeFileSync(join(home.path, "genesis.json"), recorded.genesis);
  for (const node of recorded.trails.keys()) rmSync(join(volume(node), "genesis.json"));
  const without = await verify();
  expect([without.code, ...without.trails.map(({ anchored }) => anchored)]).toEqual([1, null, null, null, null]);
  expect(verdictsOf(await verify("--genesis", "genesis.json"))).toEqual(intact);
  expect((await home.run(["audit", "verify", "--genesis", "nothing"])).code).toBe(2);
});
