import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { sealFirstKey, trailPublicKey } from "../../lib/keys/trail-key.ts";
import { wrappingKeyOfSeed } from "../../lib/keys/wrapping.ts";
import { batchRecord, buildTrail, firstKey, signer } from "../../protocol/audit/testing/trails.ts";
import { type AuditRecord, createActionRecord } from "../../protocol/audit/trail/record.ts";
import { verifierKey } from "../../protocol/audit/trail/signed-checkpoint.ts";
import { wrapFirstKey } from "../../protocol/audit/trail/wrapped-first-key.ts";
import { encodeGossip } from "../../protocol/codec/gossip.ts";
import { digest, epoch, seatIndex, view } from "../../protocol/consensus/types.ts";
import { makeAuditorKeys } from "../client/auditor-key-folder.ts";
import { outputSchemas } from "../json-outputs.ts";
import { createCluster, failure, parseDocumentedLines, parseDocumentedOutput } from "../testing/api-server-fixture.ts";
import { createHome, type Home } from "../testing/run-cli-process.ts";

let home: Home;
beforeEach(() => {
  home = createHome();
});
afterEach(() => home[Symbol.dispose]());

const start = Date.UTC(2026, 11, 24);
const originOf = (seat: number) => `validator-swarm/test/seat-${seat}`;

/** The member's signed vote in that view, as sent over the network. */
const vote = (signer: number, at: number) =>
  encodeGossip({
    kind: "vote",
    vote: {
      kind: "notarize",
      epoch: epoch(0),
      view: view(at),
      block: digest("ab".repeat(32)),
      signer: seatIndex(signer),
      signature: new Uint8Array(96).fill(signer + 1),
    },
  });

/** Records of a member when two members vote in 300 views and receive each other's votes. */
const recordsOf = (self: number, views = Array.from({ length: 300 }, (_, i) => i + 1)): AuditRecord[] =>
  views.flatMap((at) => [
    { kind: "message", direction: "sent", time: start + at, party: "", content: vote(self, at) },
    {
      kind: "message",
      direction: "received",
      time: start + at,
      party: `seat-${1 - self}`,
      content: vote(1 - self, at),
    },
  ]);

function write(seat: number, records: readonly AuditRecord[]): string {
  const folder = join(home.path, `.swarm/test/volumes/seat-${seat}/audit/000001`);
  for (const [path, bytes] of buildTrail(records, [], originOf(seat)).files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes);
  }
  return folder;
}

const manyViews = Array.from({ length: 600 }, (_, i) => i + 1);

/** Writes a member's trail that has deleted records for space. */
function writeWithGap(): void {
  const verifier = verifierKey(originOf(0), signer.publicKey);
  const dropped = createActionRecord(start + 700, "", { act: "trail-dropped", below: 3, verifier });
  const folder = write(0, [...recordsOf(0, manyViews), dropped]);
  for (const path of ["entries/001", "entries/002", "0/001", "0/002"]) rmSync(join(folder, "tile", path));
}

const when = "between 2026-12-24T00:00:00.127Z and 2026-12-24T00:00:00.383Z";
const missing = `records 256 to 767, written ${when}, are missing: the trail says that`;

const notAsked = "not compared with the chain, because its genesis document is missing";

describe("swarm audit verify", () => {
  test("finds the devnet's trails, and reports them as consistent but unproven without the chain", async () => {
    for (const seat of [0, 1]) write(seat, recordsOf(seat));
    const { code, out, err } = await home.run(["audit", "verify"]);
    expect({ code, err }).toEqual({ code: 1, err: "" });
    expect(out).toBe(
      [0, 1]
        .map(
          (i) =>
            `UNPROVEN  ${originOf(i)}: 603 records, signed below 603, sealed below 512 with a first key that no block anchors, ${notAsked}\n`,
        )
        .join(""),
    );
  });

  test("does not take the devnet's trails for those of the cluster in KUBECONFIG", async () => {
    await using cluster = await createCluster();
    const folder = write(0, recordsOf(0));
    const verify = (KUBECONFIG: string, ...folders: readonly string[]) =>
      home.run(["audit", "verify", ...folders], { env: { KUBECONFIG } });
    const clusters = join(cluster.home.path, ".kube/config");
    expect(await verify(clusters)).toMatchObject({ ...failure(2, "KUBECONFIG names a cluster"), out: "" });
    expect((await verify(clusters, folder)).out).toContain("603 records");
    const devnets = join(home.path, ".swarm/kubeconfig");
    writeFileSync(devnets, cluster.server.kubeconfig());
    expect((await verify(devnets)).out).toContain("603 records");
  });

  test("names the tampered record, exits with 1, and reads the records after it", async () => {
    const uetr = "ab".repeat(16);
    const folder = write(0, [...recordsOf(0), batchRecord(start + 301, "cd".repeat(32), uetr)]);
    const bundle = join(folder, "tile/entries/001");
    const bytes = readFileSync(bundle);
    bytes[2_000]! ^= 1;
    writeFileSync(bundle, bytes);
    const { code, out } = await home.run(["audit", "verify", folder, "--json"]);
    expect(code).toBe(1);
    const { trails } = parseDocumentedOutput(outputSchemas["audit verify"], out);
    expect(trails[0]?.damage).toMatchObject({ kind: "changed", entry: 268, file: "tile/entries/001" });
    expect(await home.run(["audit", "show", "--payment", uetr])).toMatchObject({
      code: 1,
      out: expect.stringContaining("1 payments"),
      err: expect.stringContaining("it is not what was written (record 268)"),
    });
  });

  test("names a gap that the trail itself explains, and compares the rest with others", async () => {
    writeWithGap();
    write(1, recordsOf(1, manyViews));
    const { out } = await home.run(["audit", "verify"]);
    const [first, gap, second, ...others] = out.trimEnd().split("\n");
    expect(first).toContain("1206 records, signed below 1206, sealed below 1024");
    expect(gap).toContain(`GAP  ${missing}`);
    expect(second).toContain("UNPROVEN");
    expect(others).toEqual([]);
  });

  test("a trail that its own validator rewrote lacks messages that others received from it", async () => {
    write(0, recordsOf(0));
    // The trail is consistent in itself: its keys, seals and signatures are the member's own, and it has an excuse.
    const excuse = createActionRecord(start + 101, "", {
      act: "records-missing",
      count: 1,
      reason: "the log lost them",
    });
    write(1, recordsOf(1).with(2 * 100, excuse));
    const { code, out } = await home.run(["audit", "verify", "--json"]);
    expect(code).toBe(1);
    const { trails, contradictions } = parseDocumentedOutput(outputSchemas["audit verify"], out);
    expect(trails.map(({ damage }) => damage)).toEqual([null, null]);
    expect(contradictions).toEqual([{ origin: originOf(1), by: originOf(0), entry: 202 }]);
  });

  test("exits with 3 if there is no trail", async () => {
    expect(await home.run(["audit", "verify"])).toMatchObject({ code: 3, out: "" });
  });
});

describe("the keys of swarm audit verify", () => {
  test("without --key the development auditor's opens its own trails", async () => {
    const folder = write(0, recordsOf(0));
    await makeAuditorKeys(join(home.path, ".swarm/auditor"));
    const trailKey = readFileSync(join(home.path, ".swarm/auditor/trail.pub"));
    writeFileSync(join(folder, "first-key.sealed"), await sealFirstKey(String(trailKey), firstKey));
    rmSync(join(folder, "first.key"));
    expect((await home.run(["audit", "verify"])).out).toContain("seals not checked");
    writeFileSync(join(folder, "auditor.pub"), trailKey);
    expect((await home.run(["audit", "verify"])).out).toContain("sealed below 512");
  });

  test("without an auditor, only the wrapping key opens the first key", async () => {
    const folder = write(0, recordsOf(0));
    const seed = Buffer.alloc(32, 7);
    const wrapped = wrapFirstKey(wrappingKeyOfSeed(seed), firstKey);
    writeFileSync(join(folder, "first.key"), wrapped);
    writeFileSync(join(home.path, "wrapping.key"), seed.toString("hex"));
    expect((await home.run(["audit", "verify"])).out).toContain("seals not checked");
    expect((await home.run(["audit", "verify", "--key", "wrapping.key"])).out).toContain("sealed below 512");
    const forged = wrapFirstKey({ ...wrappingKeyOfSeed(seed), secret: Buffer.alloc(32, 9) }, firstKey);
    writeFileSync(join(folder, "first.key"), forged);
    expect((await home.run(["audit", "verify", "--key", "wrapping.key"])).out).toContain("DAMAGED");
  });

  test("the auditor's key decrypts the first key; another key matches no seal", async () => {
    const folder = write(0, recordsOf(0));
    const [auditor, stranger] = [0, 1].map((n) => Buffer.alloc(32, n));
    writeFileSync(join(folder, "first-key.sealed"), await sealFirstKey(await trailPublicKey(auditor!), firstKey));
    for (const [name, seed] of Object.entries({ auditor: auditor!, stranger: stranger! }))
      writeFileSync(join(home.path, name), seed.toString("hex"));
    expect((await home.run(["audit", "verify", "--key", "auditor"])).out).toContain("sealed below 512");
    expect((await home.run(["audit", "verify", "--key", "stranger"])).code).toBe(1);
    const both = await home.run(["audit", "verify", "--key", "stranger", "--key", "auditor"]);
    expect(both.out).toContain("sealed below 512");
    expect((await home.run(["audit", "verify", "--key", "nothing"])).code).toBe(2);
  });
});

describe("swarm audit show", () => {
  test("says once that there is no trail", async () => {
    const { code, err } = await home.run(["audit", "show"]);
    expect([code, err.trimEnd().split("\n").length]).toEqual([3, 1]);
  });

  test("reports missing records within the requested time range", async () => {
    writeWithGap();
    const show = (...args: string[]) => home.run(["audit", "show", "--view", "600", ...args]);
    expect(await show()).toMatchObject({ code: 0, err: expect.stringContaining(missing) });
    expect(await show("--since", new Date(start + 500).toISOString())).toMatchObject({ code: 0, err: "" });
  });

  test("parses and validates the requested time range", async () => {
    const views = manyViews.map((at) => (at <= 300 ? at : 3_600_000 + at));
    const folder = write(0, recordsOf(0, views));
    const touch = (bundle: string) => {
      const file = join(folder, "tile/entries", bundle);
      const bytes = readFileSync(file);
      bytes[2_000]! ^= 1;
      writeFileSync(file, bytes);
    };
    const between = new Date(start + 1_800_000).toISOString();
    const show = async (...args: string[]) => (await home.run(["audit", "show", ...args])).code;
    touch("000");
    expect([await show("--until", between), await show("--since", between)]).toEqual([1, 0]);
    touch("000");
    touch("003");
    expect([await show("--until", between), await show("--since", between)]).toEqual([0, 1]);
  });

  test("filters by view, member, administrator and time, in time order", async () => {
    const act = createActionRecord(start + 50, "CN=ann,O=bank", { act: "SubmitGovernance", code: "ok" });
    const order = { order: "spec 8: replicas 7", by: "eve@bank", source: "the API server's admission" };
    const noted = createActionRecord(start + 60, "CN=operator", { act: "RecordCommand", ...order, code: "ok" });
    write(0, [...recordsOf(0), act, noted]);
    write(1, recordsOf(1));
    const show = async (...args: string[]) => {
      const { out } = await home.run(["audit", "show", "--json", ...args]);
      return parseDocumentedLines(outputSchemas["audit show"], out);
    };
    const inView = await show("--view", "7");
    expect(inView.map(({ trail, direction, signers }) => [trail.at(-1), direction, signers])).toEqual([
      ["0", "sent", [0]],
      ["0", "received", [1]],
      ["1", "sent", [1]],
      ["1", "received", [0]],
    ]);
    expect(await show("--party", "ann")).toMatchObject([{ what: "SubmitGovernance", party: "CN=ann,O=bank" }]);
    expect(await show("--party", "eve@bank")).toMatchObject([{ what: "RecordCommand", party: "CN=operator" }]);
    const moment = new Date(start + 9).toISOString();
    expect(await show("--member", "seat-0", "--since", moment, "--until", moment)).toHaveLength(3);
    expect((await home.run(["audit", "show", "--view", "301"])).code).toBe(3);
  });
});
