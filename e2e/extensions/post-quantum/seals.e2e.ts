/**
 * Two swarms of real processes run from one genesis, and each changes its set three times. The forger's has every BLS
 * and Ed25519 secret of the real one, including those of the banks and the governor, and seal keys of its own.
 */

import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect } from "vitest";
import { startArchiver } from "../../../archive/archiver/archiver.ts";
import type { ArchiverSettings } from "../../../archive/archiver/config.ts";
import { connectSource } from "../../../archive/archiver/sources.ts";
import { withOpenVolume } from "../../../archive/checkpoint/restore-rehearsal.ts";
import { createValidatorSource } from "../../../archive/checkpoint/validator-checkpoint-reader.ts";
import { writeCheckpoint } from "../../../archive/checkpoint/write.ts";
import { openDirectoryStore } from "../../../archive/stores/directory-store.ts";
import { createHome } from "../../../cli/testing/run-cli-process.ts";
import { bundledPrograms } from "../../../devnet/bundled-programs.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { concat, createWriter, toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { decodeRangeProof, encodeRangeProof } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { checkStateProof, decodeProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { writeSized } from "../../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { encodeGenesis, parseGenesis } from "../../../protocol/ledger/state/genesis.ts";
import { decisionOf } from "../../../protocol/ledger/testing/chain.ts";
import { historyLeaf } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { decodeSeals } from "../../../protocol/seals/seal.ts";
import { decodeSealedRoot, isUnderSeal, withoutSeal } from "../../../protocol/seals/sealed-proof.ts";
import { createIdentity, createValidator, type Validator } from "../../../testkit/bare/validator.ts";
import { scenario, step } from "../../../testkit/scenario.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { eventually } from "../../../testkit/wait.ts";
import { createMessages, signerNamed } from "../../../validator/driver/testing/payment-messages.ts";

const home = createHome();
const path = (...parts: string[]) => join(home.path, ...parts);
const swarm = (line: string) => home.run(line.split(" "));
const seats = ["a", "b", "c", "d"];
const names = [...seats, "a-next", "b-next", "c-next"];
const identitiesOf = (side: string) => Promise.all(names.map((id) => createIdentity(path(side, id), id)));
const { base: portBase } = await reservePorts();
const genesis = "--genesis real/genesis.json";
const { validator: program } = await bundledPrograms();
const governor = signerNamed("governor");
const banks = ["QSWADEFFXXX", "QSWBDEFFXXX"];

const real = await identitiesOf("real");
const chain = parseGenesis({
  chainName: "seals",
  time: Date.now(),
  parameters: { checkpointInterval: 10 },
  members: real.slice(0, seats.length),
  learners: real.slice(seats.length).map(({ id, peerKey }, i) => ({ id, peerKey, seat: seats[i] })),
  governance: { threshold: 1, keys: [toHex(governor.publicKey)] },
  institutions: banks.map((bic) => ({ bic, key: toHex(signerNamed(bic).publicKey) })),
  accounts: banks.map((institution) => ({ institution, currency: "EUR", openingBalance: 1e9 })),
});
assert(chain.kind !== "refused");
const { chainId } = chain;
const { time: founded } = chain.genesis;
const messages = createMessages({ chainId, institutions: banks.map(signerNamed), delegate: governor, wall: Date.now });
writeFileSync(path("real/genesis.json"), encodeGenesis(chain.genesis));
cpSync(path("real"), path("forged"), { recursive: true, filter: (file) => !file.endsWith("seal.key") });

let validators: Validator[] = [];
const killAll = () => Promise.all(validators.map(({ kill }) => kill()));

afterAll(async () => {
  await killAll();
  home[Symbol.dispose]();
});

/** Pays, saves the proof, and rotates three seats. Returns the last successor once it has a seal of the last set. */
async function runHistory(side: string, amount: number, afterChange?: () => Promise<unknown>): Promise<Validator> {
  const identities = await identitiesOf(side);
  const options = { directory: path(side), portBase, program, signal: AbortSignal.timeout(300_000) };
  validators = names.map((name) => createValidator(options, name, undefined, names));
  for (const { start } of validators) start();
  await Promise.all(validators.map(({ until }) => until(({ settledHeight }) => settledHeight > 0n)));
  const [stays, last] = [validators[3]!, validators[6]!];
  const message = messages.message({ id: "payment", amount });
  await eventually(() => stays.settlement.submit({ message }));
  const { proof } = await eventually(() => stays.settlement.getProof({ uetr: messages.uetr("payment", 0) }));
  writeFileSync(path(`${side}.proof`), proof);
  for (const [i, { blsKey, peerKey, proofOfPossession }] of identities.slice(4).entries()) {
    const { id: seat, blsKey: currentKey } = identities[i]!;
    const action = { kind: "rotate-seat", seat, currentKey, blsKey, peerKey, proofOfPossession } as const;
    const { bytes } = decisionOf(chainId, founded, action, i, [
      { key: toHex(governor.publicKey), sign: governor.sign },
    ]);
    // Validators refuse it until they have seen all other seats vote.
    await eventually(() => stays.admin.submitGovernance({ transaction: bytes }));
    const begun = await last.until(({ epoch }) => epoch > i);
    await last.until(({ settledHeight }) => settledHeight > begun.finalizedHeight + 3n);
    await validators[i]!.kill();
    await afterChange?.();
  }
  await eventually(async () => {
    expect(decodeSealedRoot((await last.settlement.getSeal({})).sealedRoot)?.seals.at(-1)?.header.epoch).toBe(3);
  });
  return last;
}

async function withArchiver(
  work: (archiver: Awaited<ReturnType<typeof startArchiver>>) => Promise<unknown>,
  changes: Partial<ArchiverSettings> = {},
) {
  const archiver = await startArchiver({
    genesis: readFileSync(path("real/genesis.json"), "utf8"),
    validators: [{ identity: "d", url: validators[3]!.url }],
    destination: { directory: path("archive") },
    keys: { directory: path("archive-keys") },
    ...changes,
  });
  await work(archiver).finally(archiver.stop);
}

async function succeeds(line: string): Promise<string> {
  const { code, out, err } = await swarm(line);
  expect(code, out + err).toBe(0);
  return out;
}

const sealed = step("a genuine proof passes --sealed across three new sets, from genesis and an anchor", async () => {
  const { url } = await runHistory("real", 1, () => withArchiver(({ sync }) => sync()));
  await succeeds(`proof refresh real.proof --sealed -o real.sealed ${genesis} --validator ${url}`);
  expect(await succeeds(`proof verify real.sealed --sealed ${genesis}`)).toMatch(/of epoch 3: \d ML-DSA-65 signatures/);
  expect(await succeeds(`proof anchor create anchor.json --sealed ${genesis} --validator ${url}`)).toContain(
    "of epoch 3",
  );
  await succeeds(`proof anchor update anchor.json --sealed --validator ${url}`);
  await succeeds(`proof refresh real.sealed -o again.sealed --anchor anchor.json --validator ${url}`);
  await succeeds("proof verify again.sealed --sealed --anchor anchor.json");
});

scenario("a checkpoint and a signed day carry a seal", async () => {
  await sealed();
  const store = openDirectoryStore(path("checkpoints"));
  const source = createValidatorSource("d", validators[3]!.url, undefined);
  const options = { store, source, chainId, height: 0, notBelow: 0, replay: 1, onProgress() {} };
  await eventually(async () => {
    const written = await withOpenVolume(mkdtempSync(path("volume-")), (volume) =>
      writeCheckpoint({ ...options, volume, signal: AbortSignal.timeout(60_000) }),
    );
    expect(written).toHaveProperty("manifest.seal.digest");
  });
  await withArchiver(({ sync }) => sync());
  await succeeds("audit keys auditor");
  await succeeds(`audit sign archive --keys auditor ${genesis} --day ${utcDayOf(founded)} -o day.json`);
  const { report } = JSON.parse(readFileSync(path("day.json"), "utf8"));
  expect(decodeSeals(Buffer.from(report.seal, "base64"))).toMatchObject([{ header: { epoch: 3 } }]);
});

scenario("the archive seals a proof when no validator is left", async () => {
  await sealed();
  // The seal comes from a second destination, which has only what it copied from the first.
  const second = { destination: { directory: path("second") }, keys: { directory: path("second-keys") } };
  await withArchiver(({ sync }) => sync());
  await withArchiver(({ sync }) => sync().then(sync), { second, validators: [] });
  await withArchiver(async ({ sync, port }) => {
    await sync();
    await killAll();
    const sources = `--validator ${validators[3]!.url} --archive http://127.0.0.1:${port}`;
    await succeeds(`proof refresh real.proof --sealed -o archived.sealed ${genesis} ${sources}`);
    // The same block, asked for as that of a netting cycle.
    const saved = unwrap(decodeProof(readFileSync(path("real.proof"))));
    const { height } = saved;
    const archive = connectSource("archive", `http://127.0.0.1:${port}`, () => ({}));
    const request = { proof: encodeRangeProof(saved), height: BigInt(height), sealed: true };
    const { proof, seal } = await (archive.settlement as Validator["settlement"])
      .refreshProof(request)
      .finally(archive.close);
    const [leaf, root] = [historyLeaf(saved.receiptsRoot, saved.idsDigest), decodeSealedRoot(seal)!];
    expect(checkStateProof(leaf, height, decodeRangeProof(proof)!)).toBeUndefined();
    expect(isUnderSeal(leaf, height, root, root.seals.at(-1)!)).toBe(true);
  }, second);
  expect(await succeeds(`proof verify archived.sealed --sealed ${genesis}`)).toMatch(/of epoch 3: \d ML-DSA-65/);
});

scenario("a proof forged with all BLS and Ed25519 keys passes without --sealed, and fails with it", async () => {
  await sealed();
  await killAll();
  const { url, settlement } = await runHistory("forged", 900_000_000);
  const { proof } = await settlement.refreshProof({ proof: readFileSync(path("forged.proof")), sealed: true });
  const genuine = readFileSync(path("real.sealed"));
  const inner = createWriter();
  writeSized(inner, withoutSeal(proof));
  const grafted = concat(genuine.subarray(0, 4), inner.finish(), genuine.subarray(8 + withoutSeal(genuine).length));
  const forgeries = [
    [withoutSeal(proof), 1, "it has no seal"],
    [proof, 4, "too few seal keys of the trusted set"],
    [grafted, 1, "the payment is not under the sealed root"],
  ] as const;
  const moved = await swarm(`proof anchor update anchor.json --validator ${url}`);
  expect(moved).toMatchObject({ code: 1, err: expect.stringContaining("too few seal keys") });
  const fingerprintOf = async (line: string) =>
    /fingerprint +(\w{64})/.exec(await succeeds(`proof anchor ${line}`))![1];
  const pin = `proof anchor create pinned.json --sealed ${genesis} --validator ${url} --fingerprint`;
  expect((await swarm(`${pin} ${await fingerprintOf("show anchor.json")}`)).err).toContain("another fingerprint");
  // No seal leads from genesis to this set, as after a lasting gap.
  await succeeds(`${pin} ${await fingerprintOf(`create classical.json ${genesis} --validator ${url}`)}`);
  await killAll();
  for (const [bytes, code, reason] of forgeries) {
    writeFileSync(path("forgery"), bytes);
    expect(await succeeds(`proof verify forgery ${genesis}`)).toContain("9,000,000.00 EUR");
    for (const trust of [genesis, "--anchor anchor.json"])
      expect(await swarm(`proof verify forgery --sealed ${trust}`)).toMatchObject({
        code,
        out: expect.stringContaining(reason),
      });
  }
});
