import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { headKey, loadHead, openHeads } from "../../archive/archiver/head.ts";
import { runArchiver, serveChain, settingsFor } from "../../archive/archiver/testing/archive-fixture.ts";
import { verifyArchive } from "../../archive/archiver/verify.ts";
import { openDirectoryStore } from "../../archive/stores/directory-store.ts";
import { timelessClock } from "../../protocol/crypto/followed-chain.ts";
import { encodeAnchor } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { createHome } from "../testing/run-cli-process.ts";

test("an archive is compared with what validators were told: a forged and a lost newest head are found", async () => {
  using home = createHome();
  const { chain, url, pay, payloads, reports } = await serveChain();
  const { chainId, anchor, genesis } = chain;
  const folder = join(home.path, "store");
  const { sync } = await runArchiver({ ...settingsFor(genesis, [url], folder), keys: { directory: home.path } });
  pay("first");
  await sync();
  pay("without details");
  payloads.clear();
  await sync();
  writeFileSync(join(home.path, "anchor.json"), encodeAnchor("test", { ...anchor, time: Date.now() }));
  const verify = async (...options: string[]) =>
    (await home.run(["audit", "verify-archive", "store", "--anchor", "anchor.json", ...options])).out;
  const store = openDirectoryStore(folder);
  const head = (await loadHead(store, chainId))!;
  expect((await verify("--validator", url)).trim().split("\n")).toEqual([
    "VALID: blocks 1 to 2, with 2 settled payments.",
    `Signed by ${head.signer}.`,
    "MISSING: the details of payment 0 in block 2.",
  ]);

  await store.remove(headKey(chainId, head.sequence));
  const shortened = await verifyArchive({
    store,
    anchor,
    clock: timelessClock,
    reportedHeight: reports.at(-1)?.height,
  });
  expect(shortened?.faults).toEqual([expect.stringContaining("ends at block 1, but validators were told of block 2")]);

  await openHeads(store, store).commit(chainId, { ...head, index: undefined });
  expect(await verify("--validator", url)).toMatch(/^NOT VALID: .* is not signed with/);
  expect(await verify()).toContain("NOT CHECKED: whether the archiver wrote the index");
});
