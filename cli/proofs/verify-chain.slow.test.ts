/** `swarm chain verify` over scripted validators whose blocks a real quorum signed. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { branch, forged, genesisDocument, proofOf, serveBlocks } from "../../operator/observe/fork/testing/branches.ts";
import { encodeManifest, manifestKey } from "../../protocol/checkpoint/manifest.ts";
import { outputSchemas } from "../json-outputs.ts";
import {
  type Cluster,
  createCluster,
  mapResource,
  parseDocumentedOutput,
  podResource,
} from "../testing/api-server-fixture.ts";
import { markAsDevnet, putQuickstart, regions, setPodPorts } from "../testing/swarm-status-fixture.ts";

const main = branch("main", { length: 30 });
const behind = branch("main", { length: 12, after: main.blocks.slice(0, 12) });
const other = branch("other", { length: 28, after: main.blocks.slice(0, 20), by: [1, 2, 3] });
const byzantine = { show: (height: number) => forged(other.show(height)!, main.show(1)!) };
const podOf = (i: number) => `quickstart-${regions[i]}-0-g1`;

let cluster: Cluster;
const open: { readonly close: () => Promise<void> }[] = [];
beforeEach(async () => {
  cluster = await createCluster();
  putQuickstart(cluster);
  cluster.put(mapResource, "quickstart-genesis", { data: { "genesis.json": genesisDocument } });
  writeFileSync(join(cluster.home.path, "genesis.json"), genesisDocument);
});
afterEach(async () => {
  await cluster[Symbol.asyncDispose]();
  await Promise.all(open.splice(0).map((server) => server.close()));
});

/** Starts the swarm's validators on this machine, which show these blocks. */
async function serve(...shown: readonly Pick<typeof main, "show">[]): Promise<void> {
  markAsDevnet(cluster);
  for (const [i, { show }] of shown.entries()) {
    const server = await serveBlocks(show);
    open.push(server);
    setPodPorts(cluster, podOf(i), { metrics: server.port });
  }
}

describe("on a devnet", () => {
  test("reports a single chain, with the validators that prove it", async () => {
    await serve(main, behind, main, byzantine);
    expect(await cluster.run(["chain", "verify", "quickstart"])).toEqual({
      code: 0,
      err: "",
      out: `ONE CHAIN up to height 30: 3 of 4 have the same blocks.
  not counted  ${podOf(3)} shows a block that is not proven final: it is not signed by a quorum of epoch 0
`,
    });
  });

  test("a fork is shown with both certificates, and those who signed both", async () => {
    await serve(main, other, main, behind);
    const { code, out } = await cluster.run(["chain", "verify", "--output", "json"]);
    expect(code).toBe(1);
    const { fork, ...result } = parseDocumentedOutput(outputSchemas["chain verify"], out);
    expect(result).toMatchObject({ verdict: "forked", height: 21, uncounted: [{ name: podOf(3) }] });
    expect(fork?.signedBoth).toEqual({ seats: ["seat-1", "seat-2"], power: 2, fault: 1, proven: true });
    expect(fork?.sides.map(({ block }) => block).sort()).toEqual([main, other].map((b) => b.blocks[20]!.hash).sort());
    const text = await cluster.run(["chain", "verify"]);
    expect(text.code).toBe(1);
    expect(text.out).toMatch(/^FORKED at height 21: 2 blocks are final\.\nblock /);
    for (const { proof, block } of fork?.sides ?? []) {
      expect(text.out).toContain(`block ${block}\n`);
      expect(text.out).toContain(`certificate  ${proof.finalization}\n`);
    }
    expect(text.out).toContain(
      "Signed both: seat-1, seat-2, with 2 voting power, although the chain tolerates only 1 that is faulty.\n",
    );
    expect(text.out).toContain("What to do: docs/operations/runbooks.md#swarmforked\n");
  });

  test("too few responses give no verdict", async () => {
    await serve(main);
    const { code, out } = await cluster.run(["chain", "verify"]);
    expect([code, out.split("\n")[0]]).toEqual([
      6,
      "NOTHING TO COMPARE: no two of 4 show a final block of one height.",
    ]);
  });
});

test("in a cluster validators are asked through the API server, and others where they are named", async () => {
  const elsewhere = await serveBlocks(other.show);
  open.push(elsewhere);
  cluster.server.serveBelow((path, below, query) => {
    if (path.resource !== podResource || below !== "proxy/final-block") return undefined;
    return (response) => response.end(JSON.stringify(main.show(Number(query.get("height")))));
  });
  expect((await cluster.run(["chain", "verify", "quickstart"])).out).toBe(
    "ONE CHAIN up to height 30: 4 of 4 have the same blocks.\n",
  );
  const forked = await cluster.run(["chain", "verify", "quickstart", "--member", elsewhere.url]);
  expect([forked.code, forked.out.split("\n")[0]]).toEqual([1, "FORKED at height 21: 2 blocks are final."]);
});

test("checkpoints are compared offline, in folders and where a configuration says", async () => {
  const { home } = cluster;
  const keep = (folder: string, { blocks }: typeof main, by: readonly number[]) => {
    const proof = proofOf(blocks.slice(20, 24), by);
    const { header } = blocks[20]!;
    const chunk = { digest: "00".repeat(32), size: 0 };
    const fields = { chainId: header.chainId, height: 20, stateRoot: header.root, epoch: 0, time: header.time };
    const manifest = encodeManifest({
      ...fields,
      ...{ header: proof.headers[0]!, certificate: proof.finalization, body: chunk, genesis: chunk },
      ...{ handovers: [], state: [], ids: [] },
      replay: {
        to: 20,
        blocks: proof.headers.map((each) => ({ header: each, body: chunk, batches: [] })),
        certificate: proof.finalization,
      },
    });
    const file = join(home.path, folder, manifestKey(fields));
    mkdirSync(join(file, ".."), { recursive: true });
    writeFileSync(file, manifest);
  };
  keep("ours", main, [0, 1, 2]);
  keep("copy", main, [0, 1, 2]);
  keep("theirs", other, [1, 2, 3]);
  const config = { destination: { directory: join(home.path, "theirs") }, scratch: home.path };
  writeFileSync(join(home.path, "theirs.json"), JSON.stringify(config));
  await cluster.server.close();

  const verify = (...locations: string[]) =>
    home.run(["chain", "verify", "--genesis", "genesis.json", "--checkpoint", ...locations]);
  expect(await verify("ours", "copy")).toMatchObject({
    code: 0,
    out: "ONE CHAIN up to height 24: 2 of 2 have the same blocks.\n",
  });
  for (const theirs of ["theirs", "theirs.json"]) {
    const { code, out } = await verify("ours", theirs);
    expect([code, out.split("\n")[0]]).toEqual([1, "FORKED at height 21: 2 blocks are final."]);
  }
  expect(await verify("ours", "none")).toMatchObject({
    code: 6,
    out: expect.stringContaining("none cannot be read: "),
  });
});
